//! A primary-backup register with one bug. The primary takes the writes, and the backup serves the reads.
//!
//! ```text
//!   write ─▶ primary: next version, log ── Replicate ─▶ backup: log ── Stored ─▶ primary ─▶ acknowledged
//! ```

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use stormglass_harness::{BlockingFile, Host, NodeId};
use tokio::sync::oneshot;

pub const PRIMARY: NodeId = NodeId(1);
pub const BACKUP: NodeId = NodeId(2);

/// The first byte of each message.
pub const REPLICATE: u8 = 0;
const STORED: u8 = 1;

const RESEND: Duration = Duration::from_millis(100);
const ENTRY_BYTES: usize = 32;

/// One write, as it is logged and sent.
#[derive(Clone, Copy)]
struct Entry {
    key: u64,
    value: u64,
    version: u64,
}

impl Entry {
    fn encode(self) -> Vec<u8> {
        let Self { key, value, version } = self;
        let mix = |sum: u64, word: u64| (sum ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(31);
        let checksum = [key, value, version].into_iter().fold(1, mix);
        [key, value, version, checksum].iter().flat_map(|word| word.to_le_bytes()).collect()
    }

    /// `None` if it is torn.
    fn decode(bytes: &[u8]) -> Option<Self> {
        let word = |place: usize| Some(u64::from_le_bytes(*bytes.get(8 * place..)?.first_chunk()?));
        let entry = Self { key: word(0)?, value: word(1)?, version: word(2)? };
        (entry.encode() == bytes).then_some(entry)
    }
}

#[derive(Default)]
struct State {
    log_bytes: u64,
    last_version: u64,
    entries: BTreeMap<u64, Entry>,
    /// The writes that wait for the backup, by version.
    waiting: BTreeMap<u64, oneshot::Sender<()>>,
}

impl State {
    fn apply(&mut self, entry: Entry) {
        self.log_bytes += ENTRY_BYTES as u64;
        self.last_version = self.last_version.max(entry.version);
        self.entries.insert(entry.key, entry);
    }
}

/// The primary or the backup.
#[derive(Clone)]
pub struct Replica {
    host: Host,
    log: BlockingFile,
    state: Arc<Mutex<State>>,
}

impl Replica {
    /// Replays the log, and starts to receive messages.
    pub fn open(host: Host) -> io::Result<Self> {
        let (log, mut state) = (host.file("log"), State::default());
        let mut bytes = vec![0; log.length()? as usize];
        log.read_exact_at(&mut bytes, 0)?;
        bytes.chunks(ENTRY_BYTES).map_while(Entry::decode).for_each(|entry| state.apply(entry));
        // The last process may have been killed before its sync.
        log.sync()?;
        let replica = Self { host, log, state: Arc::new(Mutex::new(state)) };
        replica.host.spawn(replica.clone().receive());
        Ok(replica)
    }

    /// Call it on the backup.
    pub fn read(&self, key: u64) -> Option<u64> {
        self.state().entries.get(&key).map(|entry| entry.value)
    }

    /// Call it on the primary. It returns once both nodes have logged the write.
    pub async fn write(&self, key: u64, value: u64) -> io::Result<()> {
        let (sender, mut stored) = oneshot::channel();
        let entry = Entry { key, value, version: self.state().last_version + 1 };
        self.append(entry)?;
        self.state().waiting.insert(entry.version, sender);
        loop {
            self.send(BACKUP, REPLICATE, entry);
            if self.host.timeout(RESEND, &mut stored).await.is_some() {
                return Ok(());
            }
        }
    }

    async fn receive(self) -> io::Result<()> {
        loop {
            let (from, frame) = self.host.recv().await;
            let Some(entry) = Entry::decode(&frame[1..]) else { continue };
            if frame[0] == REPLICATE {
                self.append(entry)?;
                self.send(from, STORED, entry);
            } else if let Some(waiting) = self.state().waiting.remove(&entry.version) {
                let _ = waiting.send(());
            }
        }
    }

    fn append(&self, entry: Entry) -> io::Result<()> {
        let mut state = self.state();
        self.log.write_all_at(&entry.encode(), state.log_bytes)?;
        self.log.sync()?;
        state.apply(entry);
        Ok(())
    }

    fn send(&self, to: NodeId, kind: u8, entry: Entry) {
        self.host.send(to, [vec![kind], entry.encode()].concat());
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("a panic ends the run")
    }
}
