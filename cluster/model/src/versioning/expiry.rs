//! The expiry (TTL) of a value. It is stored with the row as a wall time, which the coordinator computes once.
//!
//! ```text
//!   last-write-wins   the coordinator of a read hides an expired value
//!   linearizable      the first request that finds it expired proposes a tombstone, so no clock can bring it back
//!   on disk           tombstone GC treats the row as deleted at its expiry
//! ```

use std::num::NonZeroU64;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_world::WallTime;

/// When a written value expires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Expiry {
    /// Not at all. A patch or an increment removes the key's expiry.
    Never,
    /// This long after the node receives the write.
    After(Duration),
    /// At this time, which may have passed.
    At(WallTime),
}

/// The stored form: microseconds since 1970, or `None` for never.
pub type Expires = Option<NonZeroU64>;

/// Whether a value has expired at `now`.
pub fn has_expired(expires: Expires, now: impl FnOnce() -> WallTime) -> bool {
    expires.is_some_and(|expires| expires.get() <= now().micros)
}

impl Expiry {
    /// The longest TTL: 50 years. A version cannot express a time after the year 2112.
    pub const TTL_MAX: Duration = Duration::from_secs(50 * 365 * 86_400);

    pub fn of_stored(expires: Expires) -> Self {
        expires.map_or(Self::Never, |micros| Self::At(WallTime { micros: micros.get() }))
    }

    /// The inverse of [`Expiry::of_stored`].
    pub fn time(self) -> Expires {
        match self {
            Self::Never => None,
            Self::At(time) => NonZeroU64::new(time.micros),
            Self::After(_) => unreachable!("the service turns a TTL into a time"),
        }
    }

    /// The stored form of a write at `now`; an error if it is too far ahead.
    pub fn stored(self, now: WallTime) -> Result<Expires, &'static str> {
        let ttl = match self {
            Self::Never => return Ok(None),
            Self::After(ttl) => ttl,
            Self::At(time) if time <= now => return Ok(NonZeroU64::new(time.micros.max(1))),
            Self::At(time) => Duration::from_micros(time.micros - now.micros),
        };
        if ttl > Self::TTL_MAX {
            return Err("the TTL is longer than 50 years; omit it to keep the value");
        }
        Ok(NonZeroU64::new(now.micros.saturating_add(ttl.as_micros() as u64).max(1)))
    }
}

/// An [`Expiry`] in a request, in microseconds.
#[derive(Clone, Copy, PartialEq, prost::Message, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EncodedExpiry {
    #[prost(uint64, optional, tag = "1")]
    after: Option<u64>,
    #[prost(uint64, optional, tag = "2")]
    at: Option<u64>,
}

impl From<Expiry> for EncodedExpiry {
    fn from(expiry: Expiry) -> Self {
        match expiry {
            Expiry::Never => Self::default(),
            Expiry::After(ttl) => Self { after: Some(u64::try_from(ttl.as_micros()).unwrap_or(u64::MAX)), at: None },
            Expiry::At(time) => Self { after: None, at: Some(time.micros) },
        }
    }
}

impl From<EncodedExpiry> for Expiry {
    fn from(EncodedExpiry { after, at }: EncodedExpiry) -> Self {
        let after = after.map(|micros| Self::After(Duration::from_micros(micros)));
        at.map(|micros| Self::At(WallTime { micros })).or(after).unwrap_or(Self::Never)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_expiry_survives_the_wire_and_none_becomes_never_by_accident() {
        let (at, now) = (|micros| Expiry::At(WallTime { micros }), WallTime { micros: 50 });
        for (expiry, stored) in
            [(Expiry::Never, 0), (Expiry::After(Duration::ZERO), 50), (at(0), 1), (at(7), 7), (at(70), 70)]
        {
            assert_eq!(Expiry::from(EncodedExpiry::from(expiry)), expiry);
            assert_eq!(expiry.stored(now), Ok(NonZeroU64::new(stored)));
        }
        assert!(at(u64::MAX).stored(now).is_err() && Expiry::After(Duration::MAX).stored(now).is_err());
    }
}
