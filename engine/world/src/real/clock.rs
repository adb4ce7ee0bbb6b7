//! The operating system's clocks.
//!
//! `now` counts from the first reading in the process, so all instants of a process are comparable. `wall` is the system time, which
//! an administrator or NTP can step. Sleeps use tokio's millisecond timer wheel: they may end up to a millisecond late, never early.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "this module wraps the real clocks")]

use std::sync::OnceLock;
use std::time::{Instant as SystemInstant, SystemTime, UNIX_EPOCH};

use tokio::runtime::Handle;

use super::standalone_runtime;
use crate::{Clock, Instant, WallTime};

/// The process's real clocks. All instances share one origin.
#[derive(Debug, Clone, Copy)]
pub struct RealClock;

/// The zero of `now`: the first reading in this process.
fn zero() -> SystemInstant {
    static ZERO: OnceLock<SystemInstant> = OnceLock::new();
    *ZERO.get_or_init(SystemInstant::now)
}

fn instant_of(reading: SystemInstant) -> Instant {
    // 2^64 nanoseconds are 584 years of uptime.
    Instant::from_nanos(reading.saturating_duration_since(zero()).as_nanos() as u64)
}

impl Clock for RealClock {
    fn now(&self) -> Instant {
        instant_of(SystemInstant::now())
    }

    fn wall(&self) -> WallTime {
        // A system time before 1970 is clamped to 1970.
        let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        WallTime { micros: since_epoch.as_micros() as u64 }
    }

    async fn sleep_until(&self, deadline: Instant) {
        loop {
            let now = SystemInstant::now();
            let remaining = deadline.saturating_since(instant_of(now));
            if remaining.is_zero() {
                return;
            }
            let timer = {
                // A thread outside a runtime uses the standalone runtime's timer.
                let _runtime = Handle::try_current().is_err().then(|| standalone_runtime().enter());
                tokio::time::sleep_until((now + remaining).into())
            };
            timer.await;
        }
    }
}
