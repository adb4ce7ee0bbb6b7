//! The invariants of a member's store, which run only in simulations: it holds what Raft's replies promise, and a restart would find
//! the state that is in memory.

use bytes::Bytes;
use stormglass_metadata::Metadata;
use stormglass_raft::{Machine, Message, MessageBody};
use stormglass_world::invariant;

use super::{Found, Store, decode_snapshot, decode_vote, log_key};

impl Store {
    /// `message` is about to be sent.
    pub(crate) fn check_promise(&self, message: &Message) {
        let Some((shadow, _)) = self.db.shadow() else { return };
        let durable = |key: &[u8]| shadow.value(key, shadow.promised());
        let check = || {
            let stored = durable(b"vote")?.and_then(|vote| decode_vote(&vote)).unwrap_or_default();
            let holds = match message.body {
                MessageBody::Voted { is_granted: true } => stored.vote == Some(message.to),
                MessageBody::Appended { index } => {
                    let snapshot = durable(b"snapshot")?.and_then(decode_snapshot).map_or(0, |snapshot| snapshot.index);
                    index <= snapshot || durable(&log_key(index))?.is_some()
                }
                _ => return None,
            };
            let is_kept = stored.term > message.term || (stored.term == message.term && holds);
            (!is_kept).then(|| format!("{:?} in term {}, but the store has {stored:?}", message.body, message.term))
        };
        invariant("what a Raft reply promises survives a power loss", || check().map_or(Ok(()), Err));
    }

    /// Everything that `machine` has asked to persist is written. So is `metadata`, unless it has changed since.
    pub(crate) fn check_reload(&self, machine: &Machine, metadata: &Metadata) {
        let Some((shadow, at)) = self.db.shadow() else { return };
        let Some(records) = crate::sampling::is_due(at).then(|| shadow.entries(&[], &[], at)).flatten() else {
            return;
        };
        invariant("a metadata member reloaded from its disk equals the one in memory", || {
            compare(records, machine, metadata)
        });
    }
}

fn compare(records: Vec<(Bytes, Bytes)>, machine: &Machine, metadata: &Metadata) -> Result<(), String> {
    let (found, _) = Found::from_records(records).map_err(|error| error.to_string())?;
    let (hard_state, snapshot) = machine.stored();
    let log = machine.log();
    let differences = [
        ("terms or votes", found.stored.hard_state != hard_state),
        ("snapshots", found.stored.snapshot != snapshot),
        ("logs", found.stored.entries != log.from(log.start_index() + 1, usize::MAX)),
        ("metadata documents", !metadata.has_changed() && found.metadata.encode() != metadata.encode()),
        ("metadata hashes", !metadata.has_changed() && found.metadata.hash() != metadata.hash()),
        ("keyspaces", !metadata.has_changed() && found.metadata.keyspaces() != metadata.keyspaces()),
    ];
    differences.iter().find(|(_, differ)| *differ).map_or(Ok(()), |(what, _)| Err(format!("the {what} differ")))
}
