//! Exact, digit-wise comparison of JSON numbers. An `f64` cannot distinguish 9007199254740993 from its neighbour.
//!
//! ```text
//!   1.50   =   15e-1   =   0.15E1        -0 = 0
//! ```

/// Whether two JSON numbers are equal.
pub(super) fn is_same_number(one: &str, other: &str) -> bool {
    one == other || parts(one).zip(parts(other)).is_some_and(|(one, other)| one == other)
}

/// Splits a number into sign, significant digits and the exponent of the last digit. Returns `None` if the exponent overflows;
/// such a number equals only identical text.
pub(super) fn parts(text: &str) -> Option<(bool, String, i64)> {
    let (is_negative, text) = text.strip_prefix('-').map_or((false, text), |text| (true, text));
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let exponent: i64 = exponent.strip_prefix('+').unwrap_or(exponent).parse().ok()?;
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = format!("{whole}{fraction}");
    let digits = digits.trim_start_matches('0');
    let significant = digits.trim_end_matches('0');
    if significant.is_empty() {
        return Some((false, String::new(), 0));
    }
    let zeros = (digits.len() - significant.len()) as i64;
    let exponent = exponent.checked_sub(fraction.len() as i64)?.checked_add(zeros)?;
    Some((is_negative, significant.to_string(), exponent))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_equal_however_they_are_written() {
        for (one, other) in [("1.50", "15e-1"), ("0.15E1", "1.5"), ("-0", "0.0e7"), ("100", "1e+2"), ("1e-2", "0.010")]
        {
            assert!(is_same_number(one, other) && is_same_number(other, one), "{one} {other}");
        }
        let (large, next) = ("9007199254740993", "9007199254740992");
        for (one, other) in
            [(large, next), ("1", "-1"), ("10", "1"), ("1e99999999999999999999", "1e99999999999999999998")]
        {
            assert!(!is_same_number(one, other), "{one} {other}");
        }
    }
}
