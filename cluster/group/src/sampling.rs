//! How often an invariant that reads a whole engine's shadow is checked.
//!
//! The decision depends on the sequence alone, so it draws no random number and changes no trace.

use engine::Sequence;

/// Up to this sequence every check is made.
const ALWAYS_UNTIL: u64 = 48;

/// Whether to check at this sequence. The shadow keeps every key that was ever written, so a check costs more as the sequence grows, and
/// is made that much less often.
pub fn is_due(at: Sequence) -> bool {
    // Hashed, because batches of equal size would skip the same multiples again and again.
    (at.0.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32) % at.0.max(1) < ALWAYS_UNTIL
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checks_grow_with_the_logarithm_of_the_writes() {
        let checks = |writes: u64| (1..=writes).filter(|at| is_due(Sequence(*at))).count();
        assert_eq!(checks(48), 48);
        assert!((300..550).contains(&checks(100_000)), "{}", checks(100_000));
    }
}
