//! A second engine in a node's process, which is opened with ever new options and used through its whole interface.
//!
//! ```text
//!   open ─▶ concurrent clients, until it fails or their time is up ─▶ close ─▶ open ─▶ ...       a crash ends it anywhere
//!   once the cluster has settled: open ─▶ write ─▶ compact ─▶ read all ─▶ close ─▶ verify        each must succeed
//! ```
//!
//! The engine's own invariants compare every read and recovery with its shadow. `answers` and `power_loss` check what they leave open.

mod answers;
mod calls;
mod draw;
mod power_loss;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::verify::verify;
use engine::world::{Clock, DiskErrorKind, Rng, TaskHandle as _, Tasks, World, invariant, observer};
use engine::{Db, Direction, Durability, Error, Options, all_keys};
use parking_lot::{Mutex, MutexGuard};

use self::calls::Client;
use crate::scenario::{Fault, Scenario};
use crate::world::{DiskFault, NodeWorld, SimulatedNode, Simulator};

const DIRECTORY: &str = "/engine";

/// The pause before the next attempt to open it, and between two looks at whether the run is ending.
const RETRY: Duration = Duration::from_millis(10);
const IDLE: Duration = Duration::from_millis(200);

/// What outlives the processes.
pub(super) struct Storage {
    simulator: Simulator,
    machine: SimulatedNode,
    /// When the workload ends.
    until_micros: u64,
    keys: Vec<Bytes>,
    /// Whether no fault makes a sound disk return wrong data.
    trusts_reads: bool,
    /// Whether the wall clock never goes back.
    trusts_clock: bool,
    state: Mutex<State>,
}

struct State {
    rng: Rng,
    calls: u64,
    /// How many values and copies have been numbered.
    numbers: u64,
    /// The values of writes that were reported as not applied.
    rejected: BTreeSet<u64>,
    is_asked_to_finish: bool,
    is_finished: bool,
}

impl Storage {
    pub(super) fn new(simulator: &Simulator, machine: SimulatedNode, plan: &Scenario, zero: u64) -> Arc<Self> {
        let mut rng = simulator.rng("second engine");
        let misreads = |action: &Fault| {
            matches!(action, Fault::Disk { fault: DiskFault::MisdirectedRead | DiskFault::ShortRead, .. })
        };
        Arc::new(Self {
            simulator: simulator.clone(),
            machine,
            until_micros: zero + plan.workload.duration_micros,
            keys: draw::keys(&mut rng),
            trusts_reads: !plan.faults.iter().any(|fault| misreads(&fault.action)),
            trusts_clock: plan.clocks_in_step(),
            state: Mutex::new(State {
                rng,
                calls: 0,
                numbers: 0,
                rejected: BTreeSet::new(),
                is_asked_to_finish: false,
                is_finished: false,
            }),
        })
    }

    pub(super) fn start_in(self: &Arc<Self>, world: &NodeWorld) {
        drop(world.tasks().spawn("second engine", self.clone().run(world.clone())));
    }

    pub(super) fn ask_to_finish(&self) {
        self.lock().is_asked_to_finish = true;
    }

    pub(super) fn is_finished(&self) -> bool {
        self.lock().is_finished
    }

    pub(super) fn calls(&self) -> u64 {
        self.lock().calls
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    fn rng(&self) -> Rng {
        Rng::from_seed(self.lock().rng.next_u64())
    }

    fn next_number(&self) -> u64 {
        let mut state = self.lock();
        state.numbers += 1;
        state.numbers
    }

    async fn run(self: Arc<Self>, world: NodeWorld) {
        while self.simulator.now_micros() < self.until_micros {
            if let Err(error) = self.use_once(&world).await {
                self.check_error(&error);
                sleep(&world, RETRY).await;
            }
        }
        while !self.lock().is_asked_to_finish {
            sleep(&world, IDLE).await;
        }
        if !self.is_finished() {
            let finished = self.finish(&world).await;
            invariant("an engine works again once its disk does", || finished);
            self.lock().is_finished = true;
        }
    }

    /// Opens the engine, uses it for a while, and closes it, sometimes while it is still in use.
    async fn use_once(self: &Arc<Self>, world: &NodeWorld) -> Result<(), Error> {
        let mut rng = self.rng();
        let options = draw::options(&mut rng);
        let durability = options.durability;
        let db = self.open(world, options).await?;
        let opened = db.statistics();
        let lasts = Duration::from_micros(rng.within(20_000..600_000));
        let until_micros = self.until_micros.min(self.simulator.now_micros() + lasts.as_micros() as u64);
        let spawn = |_| {
            let client = Client::new(self.clone(), world.clone(), db.clone(), durability);
            world.tasks().spawn("engine client", client.run(until_micros))
        };
        let clients: Vec<_> = (0..rng.within(2..5)).map(spawn).collect();
        let mut closed = Ok(());
        if rng.chance(1, 6) {
            sleep(world, lasts / 2).await;
            closed = self.close(&db).await;
        }
        for client in clients {
            _ = client.join().await;
        }
        if matches!(durability, Durability::Interval(_)) {
            self.wait_for_interval(world, &db).await;
        }
        match db.check_writable() {
            Err(Error::Closed) => closed,
            _ => self.close(&db).await.map(|()| answers::check_statistics(&opened, &db.statistics())),
        }
    }

    /// With no further call, the engine must sync what it has acknowledged.
    async fn wait_for_interval(&self, world: &NodeWorld, db: &Db) {
        let written = answers::published(db);
        let mut pause = RETRY;
        loop {
            let is_late = self.lock().is_asked_to_finish;
            sleep(world, pause).await;
            if db.check_writable().is_err() || self.survives(written).is_ok() {
                return;
            }
            if is_late {
                return self.check_survives(written, "the sync interval");
            }
            pause = IDLE.min(2 * pause);
        }
    }

    async fn close(&self, db: &Db) -> Result<(), Error> {
        let written = answers::published(db);
        db.close().await?;
        self.check_survives(written, "close");
        Ok(())
    }

    async fn open(&self, world: &NodeWorld, options: Options) -> Result<Db, Error> {
        let (db, recovery) = Db::open(world.clone(), Path::new(DIRECTORY), options).await?;
        self.check_survives(recovery.sequence, "open");
        Ok(db)
    }

    async fn finish(&self, world: &NodeWorld) -> Result<(), String> {
        let directory = Path::new(DIRECTORY);
        let report = async {
            let db = self.open(world, draw::options(&mut self.rng())).await?;
            let mut deleted = db.delete(&self.keys[0]).await;
            // What was recovered may exceed a smaller memory budget, and then writes are refused until it is flushed.
            if matches!(deleted, Err(Error::Overloaded { .. })) {
                db.flush().await?;
                deleted = db.delete(&self.keys[0]).await;
            }
            deleted?;
            db.compact().await?;
            let mut everything = db.iterate(all_keys(), Direction::Forward, &db.snapshot())?;
            while let Some((_, entry)) = everything.next().await? {
                self.check_not_rejected(&entry.value);
            }
            drop(everything);
            self.close(&db).await?;
            verify(world.disk(), directory, |_, _| ()).await
        };
        let report = report.await.map_err(|error| error.to_string())?;
        report
            .problems
            .first()
            .map_or(Ok(()), |problem| Err(format!("{}: {}", problem.file.display(), problem.what)))?;
        self.rot_a_table(world).await
    }

    /// Every byte of a table is under a checksum.
    async fn rot_a_table(&self, world: &NodeWorld) -> Result<(), String> {
        let directory = Path::new(DIRECTORY);
        let mut rng = self.rng();
        let (db, _) = Db::open_read_only(world.clone(), directory, draw::options(&mut rng))
            .await
            .map_err(|error| error.to_string())?;
        let Some(number) = rng.pick(&db.live_tables()).map(|table| table.number) else { return Ok(()) };
        let path = directory.join(format!("table-{number:020}.sst"));
        let offset = rng.below(self.machine.disk().content(&path).ok_or("a live table is missing")?.len() as u64);
        self.machine.disk().rot(&path, offset, 1);
        match verify(world.disk(), directory, |_, _| ()).await {
            Ok(report) if report.is_sound() => {
                Err(format!("`verify` misses a wrong byte at {offset} in {}", path.display()))
            }
            verified => verified.map(drop).map_err(|error| error.to_string()),
        }
    }

    /// A failing disk may cause errors, but only a damaged one causes corruption or loses a file.
    fn check_error(&self, error: &Error) {
        let is_missing = matches!(error, Error::Disk(cause) if cause.kind == DiskErrorKind::NotFound);
        let is_damage = is_missing || error.is_corruption() || matches!(error, Error::NotConserved { .. });
        invariant("an engine on a sound disk reports no corruption", || {
            match is_damage && self.trusts_reads && observer::is_disk_sound() {
                true => Err(error.to_string()),
                false => Ok(()),
            }
        });
    }
}

async fn sleep(world: &NodeWorld, duration: Duration) {
    world.clock().sleep_until(world.clock().now() + duration).await;
}
