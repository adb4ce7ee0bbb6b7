//! Spaces the epochs of a rebalance while the metadata leader refuses client requests, or its full links delay them.
//!
//! Each epoch restarts the running requests, and makes all wait for a sync. On saturated disks that takes most of a timeout. So a move
//! waits for the end of a spike, but not of a lasting overload, which it may be meant to cure. Streaming goes on meanwhile.
//!
//! If links or processors are the limit, only the start of a step waits, because its stream would take their capacity from admitted
//! requests. Its end is then cheaper than a longer step, whose writes go to more replicas.

use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use stormglass_metadata::Command;
use stormglass_world::{Instant, probe};

/// An overload is over one timeout after its last refusal, within these bounds. The longer requests may wait, the more their refusals
/// come in waves.
const CALM_MIN: Duration = Duration::from_secs(1);
const CALM_MAX: Duration = Duration::from_secs(5);

/// The longest that an epoch is deferred.
const DEFERRAL_MAX: Duration = Duration::from_secs(10);

/// Shared by the node, which reports refusals, and the member, which proposes.
#[derive(Debug, Default)]
pub(crate) struct MovePacing(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    overloaded_until: Instant,
    disk_saturated_until: Instant,
    /// The last epoch whose end was deferred, and until when at most.
    deferred: Option<(u64, Instant)>,
    deferrals: u64,
}

impl MovePacing {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }

    pub(crate) fn note_overload(&self, now: Instant, timeout: Duration, is_disk_saturated: bool) {
        let mut state = self.state();
        let until = now + timeout.clamp(CALM_MIN, CALM_MAX);
        state.overloaded_until = state.overloaded_until.max(until);
        if is_disk_saturated {
            state.disk_saturated_until = state.disk_saturated_until.max(until);
        }
    }

    /// How many epochs were deferred.
    pub(crate) fn deferrals(&self) -> u64 {
        self.state().deferrals
    }

    /// Whether a command must be sent again later. `epoch` is the current one.
    pub(crate) fn defers(&self, command: &Command, epoch: u64, now: Instant) -> bool {
        let mut state = self.state();
        let calm_from = match command {
            Command::MovePartitions { .. } | Command::Resize { .. } => state.overloaded_until,
            Command::PartitionsFilled { .. } | Command::CaughtUp { .. } => state.disk_saturated_until,
            // An abort, and the rebuild of a disk, never wait.
            _ => return false,
        };
        if now >= calm_from {
            return false;
        }
        if let Some((_, until)) = state.deferred.filter(|(deferred, _)| *deferred == epoch) {
            return now < until;
        }
        probe("metadata: a move waits for the end of an overload");
        tracing::info!("overloaded: the next step of the rebalance waits for up to {} s", DEFERRAL_MAX.as_secs());
        state.deferred = Some((epoch, now + DEFERRAL_MAX));
        state.deferrals += 1;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const STEP: Command = Command::Resize { after_epoch: 0 };

    fn at(millis: u64) -> Instant {
        Instant::from_micros(millis * 1_000)
    }

    #[test]
    fn a_move_waits_for_the_end_of_a_spike() {
        let pacing = MovePacing::default();
        assert!(!pacing.defers(&STEP, 1, at(0)));
        pacing.note_overload(at(0), Duration::ZERO, false);
        assert!(pacing.defers(&STEP, 1, at(900)));
        assert!(!pacing.defers(&Command::GiveUpMoving, 1, at(900)));
        assert!(!pacing.defers(&STEP, 1, at(1_000)));
    }

    #[test]
    fn the_end_of_a_step_waits_only_for_a_saturated_disk() {
        let pacing = MovePacing::default();
        let end = Command::CaughtUp { node: stormglass_world::NodeId(1), epoch: 1, read: Vec::new() };
        pacing.note_overload(at(0), Duration::ZERO, false);
        assert!(!pacing.defers(&end, 1, at(100)));
        pacing.note_overload(at(200), Duration::ZERO, true);
        assert!(pacing.defers(&end, 1, at(300)));
    }

    #[test]
    fn a_lasting_overload_allows_one_epoch_in_ten_seconds() {
        let pacing = MovePacing::default();
        let mut epoch = 1;
        for tick in 0..600 {
            pacing.note_overload(at(tick * 100), Duration::ZERO, false);
            epoch += u64::from(!pacing.defers(&STEP, epoch, at(tick * 100)));
        }
        assert_eq!((epoch, pacing.deferrals()), (6, 6));
    }
}
