//! Holds back requests that an overloaded cluster would only refuse. A refusal costs a node a good part of what a success does.
//!
//! A refusal lowers the limit on requests in flight by one, and sixteen successes raise it by one. Each keyspace has its own limits,
//! for sixteen groups of keys, so a hot key holds back few others.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use stormglass_metadata::ring::Token;
use stormglass_world::Instant;

const KEY_GROUPS: u64 = 16;
const SUCCESSES_PER_REFUSAL: f64 = 16.0;
const LIMIT_MIN: f64 = 2.0;

/// There is no limit from this long after the last refusal.
const LIMIT_LIFETIME: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
struct Group {
    in_flight: u32,
    limit: f64,
    limited_until: Instant,
}

/// The groups that have requests in flight.
#[derive(Debug, Default)]
pub(super) struct Throttle(Mutex<BTreeMap<u64, Group>>);

/// A request in flight.
pub(super) struct Permit<'t> {
    throttle: &'t Throttle,
    group: u64,
    pub(super) has_succeeded: bool,
    pub(super) refused_at: Option<Instant>,
}

pub(super) fn group_of(keyspace: &str, key: &[u8]) -> u64 {
    Token::of(keyspace.as_bytes()).0 ^ (Token::of(key).0 % KEY_GROUPS)
}

impl Throttle {
    fn groups(&self) -> MutexGuard<'_, BTreeMap<u64, Group>> {
        self.0.lock()
    }

    pub(super) fn try_enter(&self, group: u64, now: Instant) -> Option<Permit<'_>> {
        let mut groups = self.groups();
        let state = groups.entry(group).or_default();
        if now < state.limited_until && f64::from(state.in_flight) >= state.limit {
            return None;
        }
        state.in_flight += 1;
        Some(Permit { throttle: self, group, has_succeeded: false, refused_at: None })
    }
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        let mut groups = self.throttle.groups();
        let Some(group) = groups.get_mut(&self.group) else { return };
        group.in_flight -= 1;
        if group.in_flight == 0 {
            groups.remove(&self.group);
        } else if let Some(now) = self.refused_at {
            let lowered = if now < group.limited_until { group.limit - 1.0 } else { group.in_flight.into() };
            group.limit = lowered.max(LIMIT_MIN);
            group.limited_until = now + LIMIT_LIFETIME;
        } else if self.has_succeeded {
            group.limit += 1.0 / SUCCESSES_PER_REFUSAL;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refused_request_is_not_replaced_until_others_succeed_or_time_passes() {
        let throttle = Throttle::default();
        let now = Instant::default();
        let fill = |at| (0..10).map_while(|_| throttle.try_enter(0, at)).collect::<Vec<_>>();
        let mut permits = fill(now);
        for mut permit in permits.drain(4..) {
            permit.refused_at = Some(now);
            drop(permit);
        }
        assert!(fill(now).is_empty() && throttle.try_enter(1, now).is_some());
        permits.pop().unwrap().has_succeeded = true;
        assert_eq!(fill(now).len(), 2);
        assert_eq!(fill(now + LIMIT_LIFETIME).len(), 10);
    }
}
