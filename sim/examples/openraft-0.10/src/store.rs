//! openraft's log and state machine: registers in memory, over a journal.
//!
//! With the setting `flush_ms`, appended entries are synced later, in the background. Every other change syncs the journal at once.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::{Stream, TryStreamExt as _};
use openraft10::storage::{EntryResponder, IOFlushed, RaftLogStorage, RaftStateMachine};
use openraft10::{EntryPayload, LogState, RaftLogReader, RaftSnapshotBuilder};
use raft_parts::{Invariants, Journal, Registers, locked};
use serde::{Deserialize, Serialize};
use stormglass_harness::{Host, setting};

use crate::types::{Entry, LogId, Membership, Meta, Snapshot, Types, Vote};

#[derive(Serialize, Deserialize)]
enum Record {
    Vote(Vote),
    Entry(Entry),
    Committed(Option<LogId>),
    Truncate(u64),
    Purge(LogId),
    Snapshot(Meta, Registers),
}

/// What the journal holds.
#[derive(Default)]
struct Log {
    vote: Option<Vote>,
    committed: Option<LogId>,
    entries: BTreeMap<u64, Entry>,
    purged: Option<LogId>,
    snapshot: Option<(Meta, Registers)>,
    /// The entries since the last sync, and who waits for them.
    unsynced: Vec<LogId>,
    waiting: Vec<IOFlushed<Types>>,
}

impl Log {
    fn replay(&mut self, record: Record) {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Entry(entry) => {
                self.unsynced.push(entry.log_id);
                self.entries.insert(entry.log_id.index, entry);
            }
            Record::Committed(id) => self.committed = id,
            Record::Truncate(index) => drop(self.entries.split_off(&index)),
            Record::Purge(id) => {
                self.entries = self.entries.split_off(&(id.index + 1));
                self.purged = Some(id);
            }
            // A snapshot that was being built may be older than one installed meanwhile.
            Record::Snapshot(meta, _)
                if self.snapshot.as_ref().is_some_and(|(newest, _)| newest.last_log_id > meta.last_log_id) => {}
            Record::Snapshot(meta, registers) => self.snapshot = Some((meta, registers)),
        }
    }
}

#[derive(Clone)]
pub struct Store {
    host: Host,
    journal: Arc<Mutex<Journal>>,
    log: Arc<Mutex<Log>>,
    /// The state machine, which starts from the last snapshot.
    machine: Arc<Mutex<(Meta, Registers)>>,
    invariants: Arc<Mutex<Invariants<LogId>>>,
}

impl Store {
    pub async fn open(host: Host, invariants: Arc<Mutex<Invariants<LogId>>>) -> io::Result<Self> {
        let (journal, records) = Journal::open(&host)?;
        let mut log = Log::default();
        records.into_iter().for_each(|record| log.replay(record));
        let machine = Arc::new(Mutex::new(log.snapshot.clone().unwrap_or_default()));
        let store = Self { host, journal: Arc::new(journal.into()), log: Arc::new(log.into()), machine, invariants };
        store.sync().await?;
        Ok(store)
    }

    pub fn read(&self, key: u64) -> Option<u64> {
        locked(&self.machine).1.get(&key).copied()
    }

    pub fn applied(&self) -> Option<LogId> {
        locked(&self.machine).0.last_log_id
    }

    fn write(&self, records: Vec<Record>) -> io::Result<()> {
        locked(&self.journal).append(&records)?;
        records.into_iter().for_each(|record| locked(&self.log).replay(record));
        Ok(())
    }

    async fn sync(&self) -> io::Result<()> {
        locked(&self.journal).sync()?;
        let synced = std::mem::take(&mut locked(&self.log).unsynced);
        synced.into_iter().for_each(|id| locked(&self.invariants).note_synced(self.host.id().0.into(), id));
        let waiting = std::mem::take(&mut locked(&self.log).waiting);
        waiting.into_iter().for_each(|done| done.io_completed(Ok(())));
        self.host.unblocked().await;
        Ok(())
    }

    async fn persist(&self, record: Record) -> io::Result<()> {
        self.write(vec![record])?;
        self.sync().await
    }

    fn apply_one(&self, Entry { log_id, payload }: Entry) -> bool {
        let (meta, registers) = &mut *locked(&self.machine);
        meta.last_log_id = Some(log_id);
        if let EntryPayload::Membership(membership) = &payload {
            meta.last_membership = Membership::new(Some(log_id), membership.clone());
        }
        let checked = locked(&self.invariants).check_applied(log_id.index, log_id, *meta.last_membership.log_id());
        checked.unwrap_or_else(|why| self.host.fail(why));
        let EntryPayload::Normal(change) = payload else { return true };
        change.apply(registers)
    }
}

impl RaftLogReader<Types> for Store {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<Entry>> {
        Ok(locked(&self.log).entries.range(range).map(|(_, entry)| entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(locked(&self.log).vote)
    }
}

impl RaftLogStorage<Types> for Store {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        let log = locked(&self.log);
        let last_log_id = log.entries.last_key_value().map(|(_, entry)| entry.log_id).or(log.purged);
        Ok(LogState { last_purged_log_id: log.purged, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.persist(Record::Vote(*vote)).await
    }

    async fn save_committed(&mut self, id: Option<LogId>) -> io::Result<()> {
        if setting("save_committed") { self.persist(Record::Committed(id)).await } else { Ok(()) }
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(locked(&self.log).committed)
    }

    async fn append<I: IntoIterator<Item = Entry> + Send>(
        &mut self,
        entries: I,
        done: IOFlushed<Types>,
    ) -> io::Result<()> {
        let note = |entry: &Entry| {
            if let EntryPayload::Membership(membership) = &entry.payload {
                locked(&self.invariants).note_membership(entry.log_id, membership.get_joint_config());
            }
        };
        self.write(entries.into_iter().inspect(note).map(Record::Entry).collect())?;
        locked(&self.log).waiting.push(done);
        let delay = Duration::from_millis(setting("flush_ms"));
        if delay.is_zero() {
            return self.sync().await;
        }
        let store = self.clone();
        tokio::spawn(async move {
            tokio::time::sleep(delay).await;
            if !locked(&store.log).waiting.is_empty()
                && let Err(error) = store.sync().await
            {
                let waiting = std::mem::take(&mut locked(&store.log).waiting);
                waiting.into_iter().for_each(|done| done.io_completed(Err(error.kind().into())));
            }
        });
        Ok(())
    }

    async fn truncate_after(&mut self, kept: Option<LogId>) -> io::Result<()> {
        self.persist(Record::Truncate(kept.map_or(0, |id| id.index + 1))).await
    }

    async fn purge(&mut self, through: LogId) -> io::Result<()> {
        self.persist(Record::Purge(through)).await
    }
}

impl RaftSnapshotBuilder<Types> for Store {
    type SnapshotData = Registers;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        let (meta, snapshot) = locked(&self.machine).clone();
        self.persist(Record::Snapshot(meta.clone(), snapshot.clone())).await?;
        Ok(Snapshot { meta, snapshot })
    }
}

impl RaftStateMachine<Types> for Store {
    type SnapshotData = Registers;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Membership)> {
        let (meta, _) = &*locked(&self.machine);
        Ok((meta.last_log_id, meta.last_membership.clone()))
    }

    async fn apply<S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send>(
        &mut self,
        mut entries: S,
    ) -> io::Result<()> {
        let delay = Duration::from_millis(setting("apply_ms"));
        if !delay.is_zero() {
            tokio::time::sleep(delay).await;
        }
        while let Some((entry, responder)) = entries.try_next().await? {
            let is_applied = self.apply_one(entry);
            responder.into_iter().for_each(|responder| responder.send(is_applied));
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &Meta, registers: Registers) -> io::Result<()> {
        self.persist(Record::Snapshot(meta.clone(), registers.clone())).await?;
        *locked(&self.machine) = (meta.clone(), registers);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(locked(&self.log).snapshot.clone().map(|(meta, snapshot)| Snapshot { meta, snapshot }))
    }
}
