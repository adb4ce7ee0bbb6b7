//! Parses sizes and counts with unit suffixes, for configuration files and command lines, and formats sizes for display.
//!
//! ```text
//!   KiB MiB GiB TiB    powers of 1,024     256MiB  1.5 GiB            kB MB GB TB    powers of 1,000     64MB  500MB/s
//!   K M G T            powers of 1,024 for sizes (`bytes`); powers of 1,000 for everything else (`count`)
//! ```
//!
//! Units are case-insensitive. A trailing `/s` is ignored.

use std::fmt;

use serde::de::{Deserializer, Error, Visitor};

/// Bases for a single-letter suffix.
const KIBI: u64 = 1 << 10;
const KILO: u64 = 1_000;
const TOO_MUCH: &str = "is too large";

/// Parses a size in bytes: `4096`, `64KiB`, `256MiB`, `1GB`, `64m`.
///
/// # Errors
///
/// A message that describes the problem and the expected format.
pub fn bytes(text: &str) -> Result<u64, String> {
    parse(text, KIBI).map_err(|wrong| format!("`{text}` {wrong}: expected a size such as 4096, 64MiB or 1GB"))
}

/// Parses a count or a rate: `300M`, `1_000`, `1.5k`, `64MiB`, `500MB/s`.
///
/// # Errors
///
/// A message that describes the problem and the expected format.
pub fn count(text: &str) -> Result<u64, String> {
    // Callers add and multiply counts; this limit leaves headroom against overflow.
    let count = parse(text, KILO).and_then(|count| if count < 9_000 * KILO.pow(4) { Ok(count) } else { Err(TOO_MUCH) });
    count.map_err(|wrong| format!("`{text}` {wrong}: expected a quantity such as 300M, 64MiB or 1000"))
}

/// Formats a size for display, in binary units rounded to one decimal: `512 B`, `1.5 KiB`, `3.0 MiB`.
///
/// The largest unit is TiB.
#[must_use]
pub fn format_bytes(bytes: u64) -> String {
    if bytes < KIBI {
        return format!("{bytes} B");
    }
    let tenths_of = |unit: u128| (u128::from(bytes) * 10 + unit / 2) / unit;
    // Choose the unit after rounding, so that 1,048,575 is `1.0 MiB` and not `1024.0 KiB`.
    let (tenths, name) = [(1 << 10, "KiB"), (1 << 20, "MiB"), (1 << 30, "GiB")]
        .into_iter()
        .map(|(unit, name)| (tenths_of(unit), name))
        .find(|(tenths, _)| *tenths < 10_240)
        .unwrap_or_else(|| (tenths_of(1 << 40), "TiB"));
    format!("{}.{} {name}", tenths / 10, tenths % 10)
}

fn parse(text: &str, letter: u64) -> Result<u64, &'static str> {
    let text = text.trim();
    let text = text.strip_suffix("/s").unwrap_or(text).trim_end();
    let unit = text.trim_start_matches(|letter: char| letter.is_ascii_digit() || "._".contains(letter));
    let number = text[..text.len() - unit.len()].replace('_', "");
    let unit = unit.trim_start().to_ascii_lowercase();
    let step = match unit.strip_suffix('b') {
        Some(unit) if unit.ends_with('i') => KIBI,
        Some(_) => KILO,
        None if unit.ends_with('i') => KIBI,
        None => letter,
    };
    let power = match unit.trim_end_matches('b').trim_end_matches('i') {
        "" => 0,
        "k" => 1,
        "m" => 2,
        "g" => 3,
        "t" => 4,
        _ => return Err("has an unknown unit"),
    };
    let factor = step.pow(power);
    if let Ok(whole) = number.parse::<u64>() {
        return whole.checked_mul(factor).ok_or(TOO_MUCH);
    }
    let number = number.parse::<f64>().map_err(|_| "is not a number")?;
    // Above about 2^53, an `f64` cannot represent every integer.
    let value = (number * factor as f64 + 0.5).floor();
    if value < 9e15 { Ok(value as u64) } else { Err(TOO_MUCH) }
}

/// For serde's `deserialize_with`: a size in bytes, given as a number or a string.
///
/// # Errors
///
/// Those of [`bytes`].
pub fn deserialize_bytes<'d, D: Deserializer<'d>>(deserializer: D) -> Result<u64, D::Error> {
    struct Bytes;
    impl Visitor<'_> for Bytes {
        type Value = u64;

        fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
            formatter.write_str("a size such as 4096, 64MiB or 1GB")
        }

        fn visit_u64<E: Error>(self, number: u64) -> Result<u64, E> {
            Ok(number)
        }

        fn visit_i64<E: Error>(self, number: i64) -> Result<u64, E> {
            u64::try_from(number).map_err(|_| E::custom(format!("invalid size {number}: must not be negative")))
        }

        fn visit_str<E: Error>(self, text: &str) -> Result<u64, E> {
            bytes(text).map_err(E::custom)
        }
    }
    deserializer.deserialize_any(Bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_read_as_people_write_them_everywhere() {
        let sizes = ["4096", "64MiB", "1 GiB", "12MB", "64m", "64M", "256mib", "1.5KiB", "1_000", "2kb", "5B", "1TiB"];
        let read = [4096, 64 << 20, 1 << 30, 12_000_000, 64 << 20, 64 << 20, 256 << 20, 1536, 1000, 2000, 5, 1 << 40];
        assert_eq!(sizes.map(bytes), read.map(Ok));
        let counts = ["300M", "64MiB", "1_000", "1.5k", "2 GiB", "7", "500MB/s", "20K", "200MiB/s"];
        let read = [300_000_000, 64 << 20, 1_000, 1_500, 2 << 30, 7, 500_000_000, 20_000, 200 << 20];
        assert_eq!(counts.map(count), read.map(Ok));
        assert_eq!(bytes(&u64::MAX.to_string()), Ok(u64::MAX));
    }

    #[test]
    fn sizes_are_formatted_in_binary_units_with_one_decimal() {
        let cases = [
            (0, "0 B"),
            (512, "512 B"),
            (1023, "1023 B"),
            (1024, "1.0 KiB"),
            (1536, "1.5 KiB"),
            (2047, "2.0 KiB"),
            ((1 << 20) - 52, "1023.9 KiB"),
            ((1 << 20) - 1, "1.0 MiB"),
            (3 << 20, "3.0 MiB"),
            (5 << 29, "2.5 GiB"),
            (1 << 40, "1.0 TiB"),
            (u64::MAX, "16777216.0 TiB"),
        ];
        for (size, text) in cases {
            assert_eq!(format_bytes(size), text);
        }
    }

    #[test]
    fn an_invalid_size_is_rejected_with_the_expected_format() {
        for text in ["", "MiB", "-1", "much", "5 apples", "1.2.3", "99999999999999999999", "99999999999GiB", "1e3"] {
            let refused = bytes(text).expect_err(text);
            assert!(refused.contains("64MiB"), "{refused}");
            assert!(count(text).is_err(), "{text}");
        }
        assert!(count("9999999T").is_err());
    }
}
