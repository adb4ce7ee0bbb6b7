//! An order-preserving byte encoding of JSON scalars, used for index entries and range queries.
//!
//! ```text
//!   null 10 │ false 20 │ true 21 │ numbers 30..32 │ text 40, UTF-8
//!
//!   -12.5  30 │ ones' complement of 12.5's bytes, then ff      0  31      12.5  32 │ decimal point position (8) │ digits 125
//! ```
//!
//! Numbers are compared digit by digit, as in `numbers`: 1.50 and 15e-1 encode equally, and distinct integers never collide.

use std::ops::RangeInclusive;

use super::numbers::parts;

const NULL: u8 = 0x10;
const FALSE: u8 = 0x20;
const TRUE: u8 = 0x21;
const NEGATIVE: u8 = 0x30;
const ZERO: u8 = 0x31;
const POSITIVE: u8 = 0x32;
const TEXT: u8 = 0x40;

/// A scalar that cannot be encoded: a string with an unpaired surrogate, or a number whose exponent overflows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Unordered;

/// Encodes a scalar; `None` for arrays and objects.
pub(super) fn ordered(json: &str) -> Result<Option<Vec<u8>>, Unordered> {
    Ok(Some(match json.as_bytes().first() {
        Some(b'n') => vec![NULL],
        Some(b'f') => vec![FALSE],
        Some(b't') => vec![TRUE],
        Some(b'"') => {
            let text: String = serde_json::from_str(json).map_err(|_| Unordered)?;
            [&[TEXT], text.as_bytes()].concat()
        }
        Some(b'-' | b'0'..=b'9') => {
            let (is_negative, digits, exponent) = parts(json).ok_or(Unordered)?;
            if digits.is_empty() {
                return Ok(Some(vec![ZERO]));
            }
            let point = exponent.checked_add(digits.len() as i64).ok_or(Unordered)?;
            // Flip the sign bit, so that unsigned order matches signed order.
            let point = (point as u64) ^ (1 << 63);
            let mut bytes = [&point.to_be_bytes(), digits.as_bytes()].concat();
            if is_negative {
                bytes.iter_mut().for_each(|byte| *byte = !*byte);
                // With fewer digits, a negative number is closer to zero and must sort later.
                bytes.push(u8::MAX);
            }
            bytes.insert(0, if is_negative { NEGATIVE } else { POSITIVE });
            bytes
        }
        _ => return Ok(None),
    }))
}

pub(super) fn is_null(ordered: &[u8]) -> bool {
    ordered == [NULL]
}

/// The range of tag bytes for this value's type.
pub(super) fn kind(ordered: &[u8]) -> RangeInclusive<u8> {
    match ordered.first() {
        Some(&(NEGATIVE..=POSITIVE)) => NEGATIVE..=POSITIVE,
        Some(&(FALSE | TRUE)) => FALSE..=TRUE,
        Some(first) => *first..=*first,
        None => 0..=u8::MAX,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_sort_as_they_should() {
        let rising = [
            "null",
            "false",
            "true",
            "-1e300",
            "-124",
            "-123.5",
            "-123",
            "-12",
            "-1.5",
            "-1",
            "-0.25",
            "-1e-300",
            "0",
            "1e-300",
            "0.25",
            "1",
            "1.5",
            "9",
            "10",
            "12",
            "123",
            "123.5",
            "124",
            "9007199254740992",
            "9007199254740993",
            "1e300",
            "\"\"",
            "\"\\u0000\"",
            "\"Z\"",
            "\"a\"",
            "\"ab\"",
            "\"b\"",
            "\"é\"",
        ];
        for pair in rising.windows(2) {
            assert!(ordered(pair[0]).unwrap().unwrap() < ordered(pair[1]).unwrap().unwrap(), "{pair:?}");
        }
    }

    #[test]
    fn a_value_has_one_place_however_it_is_written() {
        for (one, other) in [("1.50", "15e-1"), ("-0", "0.0"), ("100", "1E+2"), ("\"\\u00e9\"", "\"é\"")] {
            assert_eq!(ordered(one), ordered(other), "{one} {other}");
        }
        assert_eq!((ordered("[1]"), ordered("{}")), (Ok(None), Ok(None)));
        assert_eq!((ordered("\"\\ud800\""), ordered("1e99999999999999999999")), (Err(Unordered), Err(Unordered)));
    }
}
