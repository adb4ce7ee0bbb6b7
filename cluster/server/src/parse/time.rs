//! Points in time and timeouts.
//!
//! ```text
//!   2026-12-22T14:00:00.25+02:00   RFC 3339; UTC if it has no offset
//!   5m                             an age: five minutes ago
//!   1797940800000000               microseconds since 1970
//!   @1797940800000ms               a count since 1970, in s, ms, us or ns
//! ```
//!
//! A bare number that is plausible as seconds, milliseconds or nanoseconds is refused. Digits below a microsecond are dropped.

use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;
use jiff::fmt::temporal::Pieces;
use jiff::tz::Offset;
use stormglass_node::client::Expiry;
use stormglass_node::config::parse_duration;

/// The longest timeout. Deadlines are computed from it, so it must not overflow a clock.
const TIMEOUT_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// Numbers that name a date after 2001 in another unit. As microseconds they lie before 1974, or after the year 33,000.
const OTHER_UNITS: [(Range<u64>, &str, &str); 3] = [
    (10_u64.pow(9)..10_u64.pow(11), "seconds", "s"),
    (10_u64.pow(12)..10_u64.pow(14), "milliseconds", "ms"),
    (10_u64.pow(18)..9 * 10_u64.pow(18), "nanoseconds", "ns"),
];

/// Parses a bound of a time range into microseconds since 1970. An earlier time is 0.
pub fn moment(text: &str) -> Result<u64, String> {
    let micros = micros_since_1970(text, Timestamp::now())?;
    u64::try_from(micros.max(0)).map_err(|_| out_of_range(text))
}

/// Parses the timestamp of a cell into microseconds since 1970.
pub fn timestamp(text: &str) -> Result<u64, String> {
    let micros = u64::try_from(micros_since_1970(text, Timestamp::now())?).ok();
    // The highest timestamp marks the deletion of a whole column.
    micros.filter(|micros| *micros < u64::MAX).ok_or_else(|| out_of_range(text))
}

/// Parses how long a value lives: a duration, or `none` for ever.
pub fn ttl(text: &str) -> Result<Expiry, String> {
    if text == "none" { Ok(Expiry::Never) } else { parse_duration(text).map(Expiry::After) }
}

/// Parses the timeout of a request.
pub fn timeout(text: &str) -> Result<Duration, String> {
    match parse_duration(text)? {
        timeout if timeout <= TIMEOUT_MAX => Ok(timeout),
        _ => Err(format!("invalid timeout `{text}`: the maximum is 24h")),
    }
}

fn micros_since_1970(text: &str, now: Timestamp) -> Result<i128, String> {
    if let Ok(number) = text.parse::<u64>() {
        return match OTHER_UNITS.iter().find(|(range, ..)| range.contains(&number)) {
            None => Ok(number.into()),
            Some(_) if is_compact_date(text) => Err(format!(
                "ambiguous time `{text}`: write a date as {}T{}Z, or microseconds since 1970 as @{number}us",
                &text[..8],
                &text[8..]
            )),
            Some((_, unit, suffix)) => Err(format!(
                "ambiguous time `{text}`: a number counts microseconds since 1970, but this looks like {unit}; write \
                 @{number}{suffix}, or @{number}us if it is microseconds"
            )),
        };
    }
    let micros = match (text.strip_prefix('@'), parse_duration(text)) {
        (Some(count), _) => counted(count),
        (None, Ok(age)) => i128::try_from(age.as_micros()).ok().map(|age| i128::from(now.as_microsecond()) - age),
        (None, Err(_)) => dated(text),
    };
    micros.ok_or_else(|| {
        format!(
            "invalid time `{text}`: expected 2026-12-22T12:00:00Z, 2026-12-22T14:00:00+02:00 (in a URL, + is %2B), an \
             age such as 5m, or microseconds since 1970"
        )
    })
}

/// Whether digits read as `YYYYMMDDhhmmss`.
fn is_compact_date(digits: &str) -> bool {
    digits.len() == 14 && dated(&format!("{}T{}", &digits[..8], &digits[8..])).is_some()
}

fn counted(text: &str) -> Option<i128> {
    let (count, unit) = text.split_at(text.find(|letter: char| !letter.is_ascii_digit())?);
    let nanos_per_unit = match unit {
        "s" => 1_000_000_000,
        "ms" => 1_000_000,
        "us" => 1_000,
        "ns" => 1,
        _ => return None,
    };
    Some(i128::from(count.parse::<u64>().ok()?) * nanos_per_unit / 1_000)
}

fn dated(text: &str) -> Option<i128> {
    let pieces = Pieces::parse(text).ok()?;
    // Without a time zone database, a zone's name does not say what its offset is.
    let offset = pieces.to_numeric_offset().or(pieces.time_zone_annotation().is_none().then_some(Offset::UTC))?;
    let time = offset.to_timestamp(pieces.date().to_datetime(pieces.time().unwrap_or_default())).ok()?;
    Some(time.as_nanosecond().div_euclid(1_000))
}

fn out_of_range(text: &str) -> String {
    format!("time `{text}` is out of range: expected a time from 1970 on, below {} microseconds", u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOON: u64 = 1_797_940_800_000_000;

    #[test]
    fn every_spelling_of_a_time_names_the_same_moment() {
        for text in [
            "2026-12-22T12:00:00Z",
            "2026-12-22 12:00:00",
            "2026-12-22t12:00:00.000000999z",
            "2026-12-22T14:00:00.000+02:00",
            "2026-12-22T06:30:00-0530",
            "2026-12-22T13:00:00+01:00[Europe/Paris]",
            "1797940800000000",
            "@1797940800s",
            "@1797940800000ms",
            "@1797940800000000us",
            "@1797940800000000000ns",
        ] {
            assert_eq!((moment(text), timestamp(text)), (Ok(NOON), Ok(NOON)), "{text}");
        }
        assert_eq!(timestamp("2026-12-22T14:00:00.25+02:00"), Ok(NOON + 250_000));
        assert_eq!(timestamp("17"), Ok(17));
        assert!(timestamp("20261222120000").unwrap_err().contains("20261222T120000Z"));
        assert_eq!(timestamp("20261222T120000Z"), Ok(NOON));
        assert_eq!(micros_since_1970("1.5m", Timestamp::UNIX_EPOCH), Ok(-90_000_000));
    }

    #[test]
    fn a_time_that_could_be_misread_is_refused() {
        for text in [
            "",
            "soon",
            "-1",
            "1797940800",
            "1797940800000",
            "1797940800000000000",
            "1797940800.5",
            "@1797940800",
            "2026-02-30T12:00:00Z",
            "2026-12-22T14:00:00.25 02:00",
            "2026-12-22T12:00:00.25 CET",
            "2026-12-22T12:00:00[Europe/Paris]",
            "@18446744073709551615s",
        ] {
            assert!(moment(text).is_err() && timestamp(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_bound_may_lie_outside_the_range_of_timestamps() {
        for (text, bound) in [("100y", 0), ("1969-12-31T23:59:59Z", 0), ("18446744073709551615", u64::MAX)] {
            assert!(moment(text) == Ok(bound) && timestamp(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_timeout_is_at_most_a_day() {
        assert_eq!(timeout("1.5m30s"), Ok(Duration::from_secs(120)));
        for text in ["25h", "18446744073709551615s", "999999999.5y 500000000000y", "0s", "5", ""] {
            assert!(timeout(text).is_err(), "{text}");
        }
    }
}
