//! A row version (stamp): a hybrid logical clock timestamp and the node that issued it. Stamps are totally ordered, and a running node
//! never issues the same one twice.

use std::fmt;
use std::str::FromStr;

use stormglass_world::NodeId;

const COUNTER_BITS: u32 = 12;

/// A version, ordered by time, counter and node. Stamps from different nodes are never equal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Stamp {
    /// 52 bits of microseconds since 1970 (good until 2112), then 12 bits of counter.
    pub time: u64,
    /// The coordinator that made it.
    pub node: NodeId,
}

impl Stamp {
    /// The version in the row of a key that has had an intent, but no write.
    pub const NEVER: Self = Self { time: 0, node: NodeId(0) };

    /// The hybrid time of a wall clock reading with counter 0.
    pub fn time_of_wall(micros: u64) -> u64 {
        micros.min(u64::MAX >> COUNTER_BITS) << COUNTER_BITS
    }

    /// Microseconds since 1970 of the clock that made this stamp (or of the stamp that it had to exceed).
    pub fn wall_micros(self) -> u64 {
        self.time >> COUNTER_BITS
    }

    /// Position among the stamps of one microsecond.
    pub fn counter(self) -> u64 {
        self.time & ((1 << COUNTER_BITS) - 1)
    }
}

/// The text is not a valid stamp.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid version `{0}`: expected a value such as 1790000000.123456+2@n3")]
pub struct NotAStamp(String);

impl FromStr for Stamp {
    type Err = NotAStamp;

    /// Parses the `Display` format.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let read = || {
            let (time, node) = text.split_once("@n")?;
            let (wall, counter) = time.split_once('+')?;
            let (seconds, micros) = wall.split_once('.')?;
            let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
            if ![seconds, micros, counter, node].into_iter().all(is_number) || micros.len() != 6 {
                return None;
            }
            let seconds = seconds.parse::<u64>().ok()?.checked_mul(1_000_000)?;
            let micros = seconds.checked_add(micros.parse().ok()?)?;
            let counter = counter.parse::<u64>().ok().filter(|counter| *counter < 1 << COUNTER_BITS)?;
            let time = Self::time_of_wall(micros) | counter;
            let stamp = Self { time, node: NodeId(node.parse().ok()?) };
            (stamp.wall_micros() == micros).then_some(stamp)
        };
        read().ok_or_else(|| NotAStamp(text.to_string()))
    }
}

impl fmt::Display for Stamp {
    /// `1790000000.123456+2@n3`: seconds since 1970, counter, node.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let micros = self.wall_micros();
        write!(formatter, "{}.{:06}+{}@{}", micros / 1_000_000, micros % 1_000_000, self.counter(), self.node)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stamp_is_read_as_it_is_written() {
        let stamp = Stamp { time: Stamp::time_of_wall(1_790_000_000_000_007) + 2, node: NodeId(3) };
        assert_eq!(stamp.to_string(), "1790000000.000007+2@n3");
        assert_eq!(stamp.to_string().parse(), Ok(stamp));
        for text in ["", "7", "1.000007+2@3", "1.7+2@n3", "1.000007+4096@n3", "1.000007+2@n70000", "-1.000007+2@n3"] {
            assert!(text.parse::<Stamp>().is_err(), "{text:?} was accepted as a version");
        }
        assert!(format!("{}.000000+0@n1", u64::MAX).parse::<Stamp>().is_err());
    }
}
