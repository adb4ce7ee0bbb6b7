//! DynamoDB's numbers: up to 38 decimal digits, from 1e-130 to below 1e126, held in bytes that sort as the numbers do.
//!
//! ```text
//!   ±0.d₁d₂… × 10^e      zero: 80      positive: 81 │ e + 129 │ pairs of digits + 1      negative: 7f │ the same, inverted │ ff
//! ```

use std::fmt;

use num_bigint::{BigInt, Sign};

const DIGITS_MAX: usize = 38;
const EXPONENT_MIN: i64 = -129;
const EXPONENT_MAX: i64 = 126;
const NEGATIVE: u8 = 0x7f;
const ZERO: u8 = 0x80;
const POSITIVE: u8 = 0x81;

/// Equal numbers have equal bytes.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Number(Vec<u8>);

/// The value is 0.digits × 10^exponent.
struct Parts {
    is_negative: bool,
    digits: Vec<u8>,
    exponent: i64,
}

impl Number {
    /// The error is DynamoDB's message.
    pub fn parse(text: &str) -> Result<Self, String> {
        let malformed = || format!("The parameter cannot be converted to a numeric value: {text}");
        let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
        let (mantissa, power) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
        let power: i64 = power.parse().map_err(|_| malformed())?;
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let digits: Vec<_> = whole.bytes().chain(fraction.bytes()).map(|digit| digit.wrapping_sub(b'0')).collect();
        if digits.is_empty() || digits.iter().any(|digit| *digit > 9) {
            return Err(malformed());
        }
        if digits.iter().all(|digit| *digit == 0) {
            check_exponent(power.saturating_sub(fraction.len() as i64).saturating_add(1))?;
        }
        Self::of(Parts {
            is_negative: text.starts_with('-'),
            digits,
            exponent: power.saturating_add(whole.len() as i64),
        })
    }

    fn of(Parts { is_negative, digits, exponent }: Parts) -> Result<Self, String> {
        let is_significant = |digit: &u8| *digit != 0;
        let ends = digits.iter().position(is_significant).zip(digits.iter().rposition(is_significant));
        let Some((first, last)) = ends else { return Ok(Self(vec![ZERO])) };
        if last - first >= DIGITS_MAX {
            return Err("Attempting to store more than 38 significant digits in a Number".to_string());
        }
        let exponent = check_exponent(exponent.saturating_sub(first as i64))?;
        let pairs = digits[first..=last].chunks(2).map(|pair| pair[0] * 10 + pair.get(1).unwrap_or(&0) + 1);
        let magnitude = [(exponent - EXPONENT_MIN) as u8].into_iter().chain(pairs);
        Ok(Self(if is_negative {
            [NEGATIVE].into_iter().chain(magnitude.map(|byte| !byte)).chain([u8::MAX]).collect()
        } else {
            [POSITIVE].into_iter().chain(magnitude).collect()
        }))
    }

    fn parts(&self) -> Parts {
        Self::decode(&self.0).expect("a number has valid bytes")
    }

    fn decode(bytes: &[u8]) -> Option<Parts> {
        let (is_negative, magnitude) = match bytes {
            [ZERO] => return Some(Parts { is_negative: false, digits: Vec::new(), exponent: 0 }),
            [POSITIVE, magnitude @ ..] => (false, magnitude),
            [NEGATIVE, magnitude @ .., u8::MAX] => (true, magnitude),
            _ => return None,
        };
        let mut magnitude = magnitude.iter().map(|byte| if is_negative { !byte } else { *byte });
        let exponent = i64::from(magnitude.next()?) + EXPONENT_MIN;
        let mut digits = Vec::new();
        for pair in magnitude {
            let pair = pair.checked_sub(1).filter(|pair| *pair < 100)?;
            digits.extend([pair / 10, pair % 10]);
        }
        digits.pop_if(|last| *last == 0);
        Some(Parts { is_negative, digits, exponent })
    }

    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        Self::of(Self::decode(bytes)?).ok().filter(|number| number.0 == bytes)
    }

    pub fn bytes(&self) -> &[u8] {
        &self.0
    }

    /// The exact sum, or the difference, if it is a valid number.
    pub fn add(&self, other: &Self, subtracts: bool) -> Result<Self, String> {
        let one = self.parts();
        let other = other.parts();
        let unit = |parts: &Parts| parts.exponent - parts.digits.len() as i64;
        let finest = unit(&one).min(unit(&other));
        let scaled = |parts: &Parts| {
            let sign = if parts.is_negative { Sign::Minus } else { Sign::Plus };
            let digits = [&parts.digits[..], &vec![0; (unit(parts) - finest) as usize]].concat();
            BigInt::from_radix_be(sign, &digits, 10).expect("the digits are decimal")
        };
        let sum = if subtracts { scaled(&one) - scaled(&other) } else { scaled(&one) + scaled(&other) };
        let (sign, digits) = sum.to_radix_be(10);
        Self::of(Parts { is_negative: sign == Sign::Minus, exponent: finest + digits.len() as i64, digits })
    }

    /// What it adds to the size of an item.
    pub fn size(&self) -> usize {
        let Parts { is_negative, digits, exponent } = self.parts();
        let whole = exponent.clamp(0, digits.len() as i64) as usize;
        1 + usize::from(is_negative) + whole.div_ceil(2) + (digits.len() - whole).div_ceil(2)
    }
}

fn check_exponent(exponent: i64) -> Result<i64, String> {
    let (flow, size) = match exponent {
        EXPONENT_MIN..=EXPONENT_MAX => return Ok(exponent),
        _ if exponent > 0 => ("overflow", "larger"),
        _ => ("underflow", "smaller"),
    };
    Err(format!("Number {flow}. Attempting to store a number with magnitude {size} than supported range"))
}

impl From<u64> for Number {
    fn from(count: u64) -> Self {
        Self::parse(&count.to_string()).expect("an integer has at most 20 digits")
    }
}

/// Without an exponent.
impl fmt::Display for Number {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Parts { is_negative, digits, exponent } = self.parts();
        let digits = String::from_iter(digits.iter().map(|digit| char::from(b'0' + digit)));
        let sign = if is_negative { "-" } else { "" };
        let width = exponent.unsigned_abs() as usize;
        match exponent {
            _ if digits.is_empty() => formatter.write_str("0"),
            ..=0 => write!(formatter, "{sign}0.{:0>width$}{digits}", ""),
            _ if width >= digits.len() => write!(formatter, "{sign}{digits:0<width$}"),
            _ => write!(formatter, "{sign}{}.{}", &digits[..width], &digits[width..]),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn numbers_are_normalized_within_their_limits() {
        for (text, shown) in [("+01.50", "1.5"), ("-0.0", "0"), ("1E3", "1000"), (".05", "0.05"), ("-12e-4", "-0.0012")]
        {
            assert_eq!(Number::parse(text).unwrap().to_string(), shown);
        }
        let nines = "9".repeat(38);
        for text in [&nines, &format!("0.{nines}e126"), "1e-130", &format!("1{}", "0".repeat(100))] {
            assert!(Number::parse(text).is_ok(), "{text}");
        }
        for text in ["", "-", ".", "1e", "1 ", "0x1", "NaN", "1e126", "1e-131", "1.2.3", &format!("{nines}9")] {
            assert!(Number::parse(text).is_err(), "{text}");
        }
        assert!(Number::parse(&nines).unwrap().add(&Number::parse("0.1").unwrap(), false).is_err());
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn order_and_sums_are_those_of_integers(
            one in -100_000i128..100_000, other in -100_000i128..100_000, shift in 0u32..20, power in -100i32..90,
        ) {
            let one = one * 10i128.pow(shift);
            let number = |integer: i128| Number::parse(&format!("{integer}e{power}")).unwrap();
            prop_assert_eq!(number(one).cmp(&number(other)), one.cmp(&other));
            prop_assert_eq!(number(one).add(&number(other), false), Ok(number(one + other)));
            prop_assert_eq!(number(one).add(&number(other), true), Ok(number(one - other)));
            prop_assert_eq!(Number::from_bytes(number(one).bytes()), Number::parse(&number(one).to_string()).ok());
        }
    }
}
