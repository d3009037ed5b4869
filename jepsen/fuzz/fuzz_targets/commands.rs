#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    farthing_testkit::commands::run(bytes);
});
