//! Sums over a Zipf distribution, in which the key of rank k has the weight k^-exponent. The exponent 0 is uniform.
//!
//! Skew is compared by the chance that two requests name the same key. A trace estimates it without bias, however short it is.

/// Ranks beyond this are summed as an integral.
const EXACT_RANKS: u64 = 200;

/// The largest exponent that a scenario takes.
const EXPONENT_MAX: f64 = 5.0;

/// Less skew than this counts as none.
const EXPONENT_MIN: f64 = 0.1;

fn weight(keys: u64, exponent: f64) -> f64 {
    let head: f64 = (1..=keys.min(EXACT_RANKS)).map(|rank| libm::pow(rank as f64, -exponent)).sum();
    if keys <= EXACT_RANKS {
        return head;
    }
    let from = EXACT_RANKS as f64 + 0.5;
    let span = libm::log((keys as f64 + 0.5) / from);
    let rise = 1.0 - exponent;
    head + if rise.abs() < 1e-9 { span } else { libm::pow(from, rise) * libm::expm1(rise * span) / rise }
}

/// The share of requests for the `hottest` keys.
pub(crate) fn share_of_hottest(hottest: u64, keys: u64, exponent: f64) -> f64 {
    weight(hottest.min(keys), exponent) / weight(keys, exponent)
}

/// The chance that two requests name the same key.
pub(crate) fn collision(keys: u64, exponent: f64) -> f64 {
    let total = weight(keys, exponent);
    weight(keys, 2.0 * exponent) / (total * total)
}

/// The exponent, to two decimals, that gives `keys` keys this chance of a collision.
pub(crate) fn exponent_for(keys: u64, chance: f64) -> f64 {
    let mut bounds = 0.0..EXPONENT_MAX;
    for _ in 0..20 {
        let middle = bounds.start.midpoint(bounds.end);
        if collision(keys, middle) < chance { bounds.start = middle } else { bounds.end = middle }
    }
    if bounds.end < EXPONENT_MIN { 0.0 } else { (bounds.end * 100.0).round() / 100.0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_integral_agrees_with_the_sum() {
        for exponent in [0.0, 0.5, 0.99, 1.0, 1.98] {
            let sum: f64 = (1..=50_000).map(|rank| libm::pow(f64::from(rank), -exponent)).sum();
            assert!((weight(50_000, exponent) / sum - 1.0).abs() < 1e-5, "{exponent}");
        }
    }

    #[test]
    fn fewer_keys_keep_the_contention_with_a_lower_exponent() {
        assert_eq!(exponent_for(1_000_000, collision(1_000_000, 0.99)), 0.99);
        assert!((0.5..0.9).contains(&exponent_for(1_000, collision(100_000_000, 0.99))));
        assert_eq!(exponent_for(1_000, collision(100_000_000, 0.0)), 0.0);
    }
}
