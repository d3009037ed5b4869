# Runs a payout worker until it has published its rails and no run is in progress.
farthing payout run --rails rails.toml >worker.log 2>&1 &
trap 'kill $!; wait' EXIT
for _ in $(seq 600); do
    if farthing payout schedule preview providers >/dev/null 2>&1 && runs=$(farthing -o csv payout schedule runs); then
        echo "$runs" | grep -q ',running,' || exit 0
    fi
    sleep 0.2
done
cat worker.log
exit 1
