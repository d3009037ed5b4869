#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    farthing_models::commands::run(bytes);
});
