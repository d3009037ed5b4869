//! Arithmetic whose last bit is the same on every machine. The standard library's logarithms and powers are the
//! platform's; these are not, and addition, division and square roots are exact by IEEE 754.

/// Nanoseconds in a second, as a divisor.
const NS_PER_S: f64 = 1e9;

/// Whole seconds since 1970. Saturates in the year 2106.
pub(crate) fn seconds(ns: u64) -> u32 {
    u32::try_from(ns / 1_000_000_000).unwrap_or(u32::MAX)
}

/// The base-2 logarithm of a time in seconds, which counts as at least a millisecond.
pub(crate) fn log2_seconds(ns: u64) -> f32 {
    libm::log2((ns as f64 / NS_PER_S).max(1e-3)) as f32
}

/// The base-2 logarithm of a ratio, kept within -16 and 16, also where one side is zero.
pub(crate) fn log2_ratio(one: f32, other: f32) -> f32 {
    libm::log2f(one.max(f32::MIN_POSITIVE) / other.max(f32::MIN_POSITIVE)).clamp(-16.0, 16.0)
}

/// 0 up to `low`, rising to 1 at `high`.
pub(crate) fn ramp(value: f32, low: f32, high: f32) -> f32 {
    ((value - low) / (high - low)).clamp(0.0, 1.0)
}

/// What is left of 1 after a time, when half of it goes in each half-life.
pub(crate) fn decay(ns: u64, half_life_s: f32) -> f32 {
    libm::exp2f(-((ns as f64 / NS_PER_S) as f32) / half_life_s)
}

/// Spreads the bits of an id; the same everywhere, for ever, because filters and sketches on disk are made with it.
pub(crate) fn mix(id: u128, seed: u64) -> u64 {
    // Small seeds must change more than the low bits: ids that follow each other would only change places.
    let mut bits = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    for word in [id as u64, (id >> 64) as u64] {
        bits = (bits ^ word).wrapping_add(0x9e37_79b9_7f4a_7c15);
        bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        bits ^= bits >> 31;
    }
    bits
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn logarithms_and_decay_are_what_their_names_say() {
        assert_eq!(log2_seconds(8_000_000_000), 3.0);
        assert_eq!(log2_ratio(0.0, 1.0), -16.0);
        assert_eq!(decay(0, 60.0), 1.0);
        assert_eq!(decay(120_000_000_000, 60.0), 0.25);
        assert!(decay(u64::MAX, 3_600.0) == 0.0);
    }

    #[test]
    fn bits_of_ids_are_spread_the_same_for_ever() {
        assert_eq!(mix(1, 0), 0x5e41_ab08_7439_611e);
    }
}
