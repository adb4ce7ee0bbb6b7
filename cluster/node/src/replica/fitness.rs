//! Whether a replica is fit to serve: its engine accepts writes, its disk responds, and it holds its data.
//!
//! Health checks ask this, locally and through probes. Requests do not: each finds out for itself.

use std::time::Duration;

use engine::Db;
use stormglass_world::DiskErrorKind;

use super::Replica;
use crate::flow::refusal;
use crate::outcome::Error;

/// A disk counts as hung once a write has waited this long. Clients time out by then.
pub(crate) const HUNG_AFTER: Duration = Duration::from_secs(5);

/// Describes the engine's disk if it hangs or has failed its last probe. A full disk is reported elsewhere.
pub(crate) fn disk_fault(db: &Db) -> Option<String> {
    let stalled = db.stalled_for();
    if stalled >= HUNG_AFTER {
        return Some(format!("the disk is hung: a write has been waiting for {} s", stalled.as_secs()));
    }
    match db.probe_failure()? {
        engine::Error::Disk(error) if error.kind == DiskErrorKind::NoSpace => None,
        error => Some(format!("the disk failed a test write ({error})")),
    }
}

impl Replica {
    /// Fails with the reason if the engine does not accept writes, or its disk does not complete them.
    pub(crate) fn takes_writes(&self) -> Result<(), Error> {
        self.db.check_writable().map_err(|error| match error {
            engine::Error::Poisoned { cause } => refusal::unavailable(format!(
                "the storage engine is read-only after a failure ({cause}); the node reopens it once the disk accepts writes"
            )),
            error => refusal::unavailable(error.to_string()),
        })?;
        disk_fault(&self.db).map_or(Ok(()), |fault| Err(refusal::unavailable(fault)))
    }

    /// Whether this disk is being rebuilt from the other replicas.
    pub(crate) fn is_rebuilding(&self) -> bool {
        self.placement.is_filling(self.node, self.own_disk().number)
    }

    /// Fails unless this disk counts in the read quorums of all its keyspaces.
    pub(crate) fn check_in_service(&self) -> Result<(), Error> {
        self.answers_reads()?;
        // The only node of a cluster serves without a confirmation of its disk.
        if self.placement.members() == [self.node] && !self.is_rebuilding() { Ok(()) } else { self.check_source() }
    }
}
