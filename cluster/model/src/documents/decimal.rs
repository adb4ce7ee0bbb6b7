//! Exact decimal numbers of up to 38 digits, for increments.
//!
//! ```text
//!   0.1 + 0.2 = 0.3        9.90 + 0.1 = 10.00        as in SQL, a sum has the longer fraction, and nothing is rounded
//! ```

use std::fmt;
use std::str::FromStr;

use super::{DocumentError, excerpt};

const DIGITS_MAX: u32 = 38;

/// A decimal number, such as `-12.50`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Decimal {
    digits: i128,
    /// How many of them follow the point.
    scale: u32,
}

impl Decimal {
    fn new(digits: i128, scale: u32) -> Option<Self> {
        (digits.unsigned_abs() < 10_u128.pow(DIGITS_MAX) && scale <= DIGITS_MAX).then_some(Self { digits, scale })
    }

    fn parse(text: &str) -> Option<Self> {
        let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        if !fraction.bytes().all(|digit| digit.is_ascii_digit()) {
            return None;
        }
        let digits: i128 = format!("{whole}{fraction}").parse().ok()?;
        let scale = i32::try_from(fraction.len()).ok()?.checked_sub(exponent.parse().ok()?)?;
        match u32::try_from(scale) {
            Ok(scale) => Self::new(digits, scale),
            Err(_) => Self::new(digits.checked_mul(10_i128.checked_pow(scale.unsigned_abs())?)?, 0),
        }
    }

    /// `None` if it is written with a fraction, or exceeds 64 bits.
    pub fn as_integer(self) -> Option<i64> {
        self.digits.try_into().ok().filter(|_| self.scale == 0)
    }

    /// `None` if the sum has too many digits.
    pub(super) fn checked_add(self, other: Self) -> Option<Self> {
        let scale = self.scale.max(other.scale);
        let scaled = |number: Self| number.digits.checked_mul(10_i128.pow(scale - number.scale));
        Self::new(scaled(self)?.checked_add(scaled(other)?)?, scale)
    }
}

impl From<i64> for Decimal {
    fn from(integer: i64) -> Self {
        Self { digits: integer.into(), scale: 0 }
    }
}

impl FromStr for Decimal {
    type Err = DocumentError;

    fn from_str(text: &str) -> Result<Self, DocumentError> {
        Self::parse(text).ok_or_else(|| {
            let text = excerpt(text);
            DocumentError::Malformed(format!(
                "expected a number of up to {DIGITS_MAX} digits, such as -2.50, not `{text}`"
            ))
        })
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scale = self.scale as usize;
        let digits = format!("{:0>width$}", self.digits.unsigned_abs(), width = scale + 1);
        let (whole, fraction) = digits.split_at(digits.len() - scale);
        let sign = if self.digits < 0 { "-" } else { "" };
        write!(formatter, "{sign}{whole}{}{fraction}", if scale > 0 { "." } else { "" })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sum(one: &str, other: &str) -> Option<String> {
        Some(Decimal::parse(one)?.checked_add(Decimal::parse(other)?)?.to_string())
    }

    #[test]
    fn sums_are_exact() {
        for (one, other, expected) in [
            ("0.1", "0.2", "0.3"),
            ("9.90", ".1", "10.00"),
            ("-0.05", "0.01", "-0.04"),
            ("1e3", "-25E-1", "997.5"),
            ("9007199254740993", "+0.000001", "9007199254740993.000001"),
        ] {
            assert_eq!(sum(one, other).as_deref(), Some(expected));
        }
    }

    #[test]
    fn malformed_numbers_and_too_many_digits_are_refused() {
        for text in ["", ".", "-", ".-5", "1,5", "1.2.3", "NaN", "1e", "1e38", "1e-39", "1e-2147483648", " 1"] {
            assert_eq!(Decimal::parse(text), None, "{text}");
        }
        assert_eq!(sum(&"9".repeat(38), "1"), None);
        assert_eq!(sum("1e37", "0.01"), None);
    }
}
