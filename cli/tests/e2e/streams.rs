//! Payment streams through the command line.

use super::billing::{ask, fails, shop};

/// One cent in 31 years, and all the funding in a nanosecond: no result depends on timing.
const SLOW: &str = "0.00000000001";
const FAST: &str = "1000000000000";

#[test]
fn a_stream_is_opened_changed_settled_and_closed() {
    let it = &shop();
    let open = format!("stream open --payer users:1 --payee shop:sales --amount 10 --rate {SLOW}");
    let [unused, used] = [(); 2].map(|()| ask(it, &open)["id"].as_str().unwrap().to_owned());
    assert_eq!(
        ask(it, &format!("stream close {unused}"))["refunded"],
        "10.00"
    );
    fails(it, &format!("stream resume {unused}"), 1, "stream_closed");
    fails(
        it,
        &format!("stream top-up {used} --amount 91"),
        1,
        "exceeds_credits",
    );
    fails(it, "stream get 5", 2, "not found");

    let stream = |command: &str| ask(it, &format!("stream {command} {used}"));
    for replayed in [false, true] {
        assert_eq!(stream("top-up --amount 5 --key more")["replayed"], replayed);
    }
    assert_eq!(stream("pause")["stream"]["state"], "paused");
    stream(&format!("set-rate --rate {FAST}"));
    assert_eq!(stream("get")["remaining"], "15.00");
    assert!(stream("resume")["stream"]["runs_dry_at"].is_u64());
    assert_eq!(stream("get")["state"], "dry");
    assert_eq!(stream("settle")["paid"], "15.00");
    assert_eq!(stream("close")["refunded"], "0.00");
    assert!(it.run(["verify"]).status.success());
}
