//! openraft's log and state machine: registers in memory, over a journal.
//!
//! The journal is synced after every change.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::{self, Cursor};
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};

use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::{
    EmptyNode, Entry, EntryPayload, LogId, LogState, RaftLogReader, RaftMetrics, RaftSnapshotBuilder, Snapshot,
    SnapshotMeta, StorageError, StorageIOError, StoredMembership, Vote,
};
use raft_parts::{Invariants, Journal, Registers, locked};
use serde::{Deserialize, Serialize};
use stormglass_harness::Host;

use crate::Types;

type Stored<T> = Result<T, StorageError<u64>>;
type Meta = SnapshotMeta<u64, EmptyNode>;

#[derive(Serialize, Deserialize)]
enum Record {
    Vote(Vote<u64>),
    Entry(Entry<Types>),
    Committed(Option<LogId<u64>>),
    Truncate(u64),
    Purge(LogId<u64>),
    Snapshot(Meta, Registers),
}

#[derive(Default)]
struct State {
    vote: Option<Vote<u64>>,
    committed: Option<LogId<u64>>,
    log: BTreeMap<u64, Entry<Types>>,
    purged: Option<LogId<u64>>,
    snapshot: Option<(Meta, Registers)>,
    applied: Option<LogId<u64>>,
    membership: StoredMembership<u64, EmptyNode>,
    registers: Registers,
}

impl State {
    fn replay(&mut self, record: Record) {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Entry(entry) => drop(self.log.insert(entry.log_id.index, entry)),
            Record::Committed(id) => self.committed = id,
            Record::Truncate(index) => drop(self.log.split_off(&index)),
            Record::Purge(id) => (self.log, self.purged) = (self.log.split_off(&(id.index + 1)), Some(id)),
            // A snapshot that was being built may be older than one installed meanwhile.
            Record::Snapshot(meta, _)
                if self.snapshot.as_ref().is_some_and(|(it, _)| it.last_log_id > meta.last_log_id) => {}
            Record::Snapshot(meta, registers) => self.snapshot = Some((meta, registers)),
        }
    }

    fn restore(&mut self, meta: Meta, registers: Registers) {
        (self.applied, self.membership) = (meta.last_log_id, meta.last_membership);
        self.registers = registers;
    }
}

#[derive(Clone)]
pub struct Store {
    host: Host,
    journal: Arc<Mutex<Journal>>,
    state: Arc<Mutex<State>>,
    invariants: Arc<Mutex<Invariants<LogId<u64>>>>,
}

fn snapshot_of((meta, registers): (Meta, Registers)) -> Snapshot<Types> {
    Snapshot { meta, snapshot: Box::new(Cursor::new(serde_json::to_vec(&registers).expect("numbers serialize"))) }
}

impl Store {
    pub fn open(host: Host, invariants: Arc<Mutex<Invariants<LogId<u64>>>>) -> io::Result<Self> {
        let (journal, records) = Journal::open(&host)?;
        let mut state = State::default();
        records.into_iter().for_each(|record| state.replay(record));
        state.snapshot.clone().into_iter().for_each(|(meta, registers)| state.restore(meta, registers));
        Ok(Self { host, journal: Arc::new(Mutex::new(journal)), state: Arc::new(Mutex::new(state)), invariants })
    }

    pub fn read(&self, key: u64) -> Option<u64> {
        locked(&self.state).registers.get(&key).copied()
    }

    /// The registers, unless the node's metrics disagree with what is stored. They may for a moment.
    pub fn registers_if_reported(&self, metrics: &RaftMetrics<u64, EmptyNode>) -> Result<Registers, String> {
        let state = locked(&self.state);
        let snapshot = state.snapshot.as_ref().and_then(|(meta, _)| meta.last_log_id);
        let stored = (state.vote.unwrap_or_default(), state.applied, snapshot, state.purged);
        let reported = (metrics.vote, metrics.last_applied, metrics.snapshot, metrics.purged);
        if stored == reported {
            Ok(state.registers.clone())
        } else {
            Err(format!("it reports {reported:?}, and stores {stored:?}"))
        }
    }

    #[expect(clippy::result_large_err, reason = "the error is openraft's")]
    async fn persist(&self, records: Vec<Record>) -> Stored<()> {
        {
            let mut journal = locked(&self.journal);
            journal.append(&records).and_then(|()| journal.sync()).map_err(|error| StorageIOError::write(&error))?;
            let mut state = locked(&self.state);
            records.into_iter().for_each(|record| state.replay(record));
        }
        self.host.unblocked().await;
        Ok(())
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Stored<Vec<Entry<Types>>> {
        Ok(locked(&self.state).log.range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        let state = locked(&self.state);
        let last_log_id = state.log.last_key_value().map(|(_, entry)| entry.log_id).or(state.purged);
        Ok(LogState { last_purged_log_id: state.purged, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.persist(vec![Record::Vote(*vote)]).await
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(locked(&self.state).vote)
    }

    /// The state machine is volatile. Without this, a restarted leader serves stale reads, as openraft's documentation warns.
    async fn save_committed(&mut self, id: Option<LogId<u64>>) -> Stored<()> {
        self.persist(vec![Record::Committed(id)]).await
    }

    async fn read_committed(&mut self) -> Stored<Option<LogId<u64>>> {
        Ok(locked(&self.state).committed)
    }

    async fn append<I: IntoIterator<Item = Entry<Types>> + Send>(
        &mut self,
        entries: I,
        done: LogFlushed<Types>,
    ) -> Stored<()> {
        let note = |entry: &Entry<Types>| {
            let mut invariants = locked(&self.invariants);
            invariants.note_synced(self.host.id().0.into(), entry.log_id);
            if let EntryPayload::Membership(membership) = &entry.payload {
                invariants.note_membership(entry.log_id, membership.get_joint_config());
            }
        };
        let records = entries.into_iter().inspect(note).map(Record::Entry).collect();
        self.persist(records).await?;
        done.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, from: LogId<u64>) -> Stored<()> {
        self.persist(vec![Record::Truncate(from.index)]).await
    }

    async fn purge(&mut self, through: LogId<u64>) -> Stored<()> {
        self.persist(vec![Record::Purge(through)]).await
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        let (meta, registers): (Meta, Registers) = {
            let state = locked(&self.state);
            let snapshot_id = format!("{} {:?} {}", self.host.id(), state.applied, self.host.now().as_nanos());
            let meta = Meta { last_log_id: state.applied, last_membership: state.membership.clone(), snapshot_id };
            (meta, state.registers.clone())
        };
        self.persist(vec![Record::Snapshot(meta.clone(), registers.clone())]).await?;
        Ok(snapshot_of((meta, registers)))
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, StoredMembership<u64, EmptyNode>)> {
        let state = locked(&self.state);
        Ok((state.applied, state.membership.clone()))
    }

    /// Returns whether each change was applied.
    async fn apply<I: IntoIterator<Item = Entry<Types>> + Send>(&mut self, entries: I) -> Stored<Vec<bool>> {
        let state = &mut *locked(&self.state);
        let apply = |Entry { log_id, payload }| {
            state.applied = Some(log_id);
            if let EntryPayload::Membership(membership) = &payload {
                state.membership = StoredMembership::new(Some(log_id), Clone::clone(membership));
            }
            let checked = locked(&self.invariants).check_applied(log_id.index, log_id, *state.membership.log_id());
            checked.unwrap_or_else(|why| self.host.fail(why));
            let EntryPayload::<Types>::Normal(change) = payload else { return true };
            change.apply(&mut state.registers)
        };
        Ok(entries.into_iter().map(apply).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(&mut self, meta: &Meta, data: Box<Cursor<Vec<u8>>>) -> Stored<()> {
        let registers: Registers =
            serde_json::from_slice(data.get_ref()).map_err(|error| StorageIOError::read(&error))?;
        self.persist(vec![Record::Snapshot(meta.clone(), registers.clone())]).await?;
        locked(&self.state).restore(meta.clone(), registers);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(locked(&self.state).snapshot.clone().map(snapshot_of))
    }
}
