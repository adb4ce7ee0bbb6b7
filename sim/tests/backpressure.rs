//! Writers on a slow disk: no write waits long for anything but its own WAL I/O, and memory stays bounded.
//!
//! ```text
//!   8 writers ──▶ engine, memtables of 256 KiB ──▶ metered disk ──▶ simulated disk, 2 or 20 MiB/s
//!                                                    └ WAL I/O time: WAL bytes at disk speed, plus syncs
//!   write latency - WAL I/O time during the write < 50 ms       memtables < 8 x 256 KiB
//! ```
//!
//! Time that a WAL append spends queued behind flush and compaction output counts as delay: the meter counts WAL bytes,
//! not queueing.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use cluster::world::NodeId;
use engine::world::{Access, Buggify, Clock, Directory, Disk, DiskError, File, Rng, Space, TaskHandle, Tasks, World};
use engine::{Db, Durability, Options};
use sim::world::{DiskSettings, NodeSettings, Simulator, run_sealed};

const WRITERS: u64 = 8;
const MEMTABLE_BYTES: usize = 256 * 1024;

/// The longest that a write may be delayed by other work.
const STALL_MICROS_MAX: u64 = 50_000;

/// A world that is its own disk, and measures the time spent in WAL I/O.
#[derive(Clone)]
struct Metered<W: World> {
    inner: W,
    wal_micros: Arc<AtomicU64>,
    bytes_per_second: u64,
}

impl<W: World> World for Metered<W> {
    type Clock = W::Clock;
    type Disk = Self;
    type Tasks = W::Tasks;

    fn clock(&self) -> &W::Clock {
        self.inner.clock()
    }

    fn disk(&self) -> &Self {
        self
    }

    fn tasks(&self) -> &W::Tasks {
        self.inner.tasks()
    }

    fn rng(&self, label: &str) -> Rng {
        self.inner.rng(label)
    }

    fn buggify(&self) -> &Buggify {
        self.inner.buggify()
    }
}

impl<W: World> Metered<W> {
    fn file(&self, file: <W::Disk as Disk>::File, path: &Path) -> MeteredFile<W> {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        MeteredFile { file, is_log: name.starts_with("wal-") && name.ends_with(".log"), world: self.clone() }
    }
}

impl<W: World> Disk for Metered<W> {
    type File = MeteredFile<W>;
    type Lock = <W::Disk as Disk>::Lock;

    async fn create(&self, path: &Path) -> Result<MeteredFile<W>, DiskError> {
        Ok(self.file(self.inner.disk().create(path).await?, path))
    }

    async fn open(&self, path: &Path, access: Access) -> Result<MeteredFile<W>, DiskError> {
        Ok(self.file(self.inner.disk().open(path, access).await?, path))
    }

    async fn rename(&self, from: &Path, to: &Path) -> Result<(), DiskError> {
        self.inner.disk().rename(from, to).await
    }

    async fn link(&self, existing: &Path, link: &Path) -> Result<(), DiskError> {
        self.inner.disk().link(existing, link).await
    }

    async fn remove(&self, path: &Path) -> Result<(), DiskError> {
        self.inner.disk().remove(path).await
    }

    async fn create_dir(&self, path: &Path) -> Result<(), DiskError> {
        self.inner.disk().create_dir(path).await
    }

    async fn list(&self, path: &Path) -> Result<Directory, DiskError> {
        self.inner.disk().list(path).await
    }

    async fn sync_dir(&self, path: &Path) -> Result<(), DiskError> {
        self.inner.disk().sync_dir(path).await
    }

    async fn space(&self, path: &Path) -> Result<Space, DiskError> {
        self.inner.disk().space(path).await
    }

    async fn lock(&self, path: &Path) -> Result<Self::Lock, DiskError> {
        self.inner.disk().lock(path).await
    }
}

struct MeteredFile<W: World> {
    file: <W::Disk as Disk>::File,
    is_log: bool,
    world: Metered<W>,
}

impl<W: World> MeteredFile<W> {
    fn count(&self, micros: u64) {
        if self.is_log {
            self.world.wal_micros.fetch_add(micros, Ordering::Relaxed);
        }
    }
}

impl<W: World> File for MeteredFile<W> {
    async fn read_at(&self, offset: u64, length: usize) -> Result<Bytes, DiskError> {
        self.file.read_at(offset, length).await
    }

    async fn append(&self, chunks: Vec<Bytes>) -> Result<u64, DiskError> {
        let bytes: u64 = chunks.iter().map(|chunk| chunk.len() as u64).sum();
        let appended = self.file.append(chunks).await;
        self.count(bytes * 1_000_000 / self.world.bytes_per_second);
        appended
    }

    async fn len(&self) -> Result<u64, DiskError> {
        self.file.len().await
    }

    async fn truncate(&self, length: u64) -> Result<(), DiskError> {
        self.file.truncate(length).await
    }

    async fn sync(&self) -> Result<(), DiskError> {
        let began = self.world.clock().now();
        let synced = self.file.sync().await;
        self.count(self.world.clock().now().saturating_since(began).as_micros() as u64);
        synced
    }
}

fn judge(bytes_per_second: u64, seconds: u64) {
    run_sealed(1, async move |simulator: Simulator| {
        let disk = DiskSettings { append_bytes_per_second: bytes_per_second, ..DiskSettings::default() };
        let node = simulator.node(NodeId(1), NodeSettings { disk, ..NodeSettings::default() });
        let metered = move |inner| Metered { inner, wal_micros: Arc::default(), bytes_per_second };
        node.start(move |world| write_and_check(metered(world), seconds)).join().await.expect("it is never killed");
    });
}

async fn write_and_check<W: World>(world: Metered<W>, seconds: u64) {
    let options = Options {
        durability: Durability::None,
        memtable_bytes: MEMTABLE_BYTES,
        memory_bytes: 8 << 20,
        ..Options::default()
    };
    let (db, _) = Db::open(world.clone(), Path::new("/node"), options).await.expect("an empty disk");
    let until = world.clock().now() + Duration::from_secs(seconds);
    let memtable_bytes_most = Arc::new(AtomicU64::new(0));
    let writer = |number: u64| {
        let db = db.clone();
        let clock = world.clock().clone();
        let wal_micros = world.wal_micros.clone();
        let most = memtable_bytes_most.clone();
        let mut rng = world.rng(&format!("writer {number}"));
        world.tasks().spawn("writer", async move {
            let mut stalls = Vec::new();
            while clock.now() < until {
                let key = format!("key {:06}", rng.below(20_000));
                let value: Vec<u8> = (0..1024).map(|_| rng.below(256) as u8).collect();
                let began = clock.now();
                let own_before = wal_micros.load(Ordering::Relaxed);
                db.put(key, value).await.expect("a slow disk returns no errors");
                let took = clock.now().saturating_since(began).as_micros() as u64;
                stalls.push(took.saturating_sub(wal_micros.load(Ordering::Relaxed) - own_before));
                most.fetch_max(db.statistics().memtable_bytes, Ordering::Relaxed);
            }
            stalls
        })
    };
    let writers: Vec<_> = (0..WRITERS).map(writer).collect();
    let mut stalls_micros = Vec::new();
    for writer in writers {
        stalls_micros.extend(writer.join().await.expect("writers are never cancelled"));
    }
    stalls_micros.sort_unstable();
    let (statistics, memtable_bytes_most) = (db.statistics(), memtable_bytes_most.load(Ordering::Relaxed));
    let (flushes, compactions) = (statistics.flushes.jobs, statistics.compactions.jobs);
    let at = |thousandth: usize| stalls_micros[(stalls_micros.len() - 1) * thousandth / 1_000];
    let (p50, p99, most) = (at(500), at(990), at(1_000));
    println!(
        "{} MiB/s: {} writes, {flushes} flushes, {compactions} compactions; latency excluding WAL I/O: p50 {p50} us, \
         p99 {p99} us, max {most} us; peak memtable size {memtable_bytes_most} bytes",
        world.bytes_per_second >> 20,
        stalls_micros.len()
    );
    assert!(flushes > 10 && compactions > 0, "too little load: {flushes} flushes and {compactions} compactions");
    assert!(most < STALL_MICROS_MAX, "a write waited for {most} us");
    assert!(memtable_bytes_most < 8 * MEMTABLE_BYTES as u64, "memtables used {memtable_bytes_most} bytes");
}

#[test]
fn no_write_stalls_on_a_disk_of_2_mib_a_second() {
    judge(2 << 20, 20);
}

#[test]
fn no_write_stalls_on_a_disk_of_20_mib_a_second() {
    judge(20 << 20, 4);
}
