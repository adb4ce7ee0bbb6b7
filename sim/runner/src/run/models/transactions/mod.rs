//! Concurrent clients run transactions over two keyspaces, while an operator adds a unique index and a change feed to them.
//!
//! | file | what its clients do | what must hold |
//! |---|---|---|
//! | `bank.rs` | transfers, each counted in the same transaction | the sum is 0, and a retried request is applied once |
//! | `lists.rs` | appends, reads, and writes on condition of a read | the history is strictly serializable |
//! | `users.rs` | take, swap and give up addresses, also by TTL | no address has two owners, and a free one can be taken |
//! | `follower.rs` | builds a replica from the feed | it has every change once, and equals the keyspace |
//!
//! `worker.rs` sends the requests. The first keyspace may also be migrated and truncated, and then has no accounts.

mod bank;
mod follower;
mod lists;
mod users;
mod worker;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use cluster::Feature;
use cluster::documents::Reshape;
use cluster::metadata::MigrationStep;
use cluster::metadata::command::Command;
use engine::world::{Rng, TaskHandle as _};

pub(in crate::run) use self::bank::check_sum;
use self::follower::{Acknowledged, Follower};
use self::worker::Worker;
use super::session::{Session, TIMEOUT};
use super::{keyspace_name, lifecycle};
use crate::scenario::{DataModel, Scenario};
use crate::world::SimulatedTask;

const FINAL_TIMEOUT: Duration = Duration::from_secs(5);

/// Both are of kind `document`.
pub(in crate::run) fn keyspaces() -> [String; 2] {
    let first = keyspace_name(DataModel::Transactions);
    [first.clone(), first + "-2"]
}

/// What a run does.
#[derive(Debug, Clone, Copy)]
struct Mix {
    bank: bool,
    lists: bool,
    users: bool,
    truncates: bool,
    migrates: bool,
    workers: usize,
    /// The workers begin their bursts at multiples of this time, so that they meet.
    period_micros: u64,
}

/// What the workers have seen.
#[derive(Default)]
struct Journal {
    results: Vec<(String, Result<(), String>)>,
    lists: lists::History,
    writes: Vec<Acknowledged>,
}

#[derive(Clone, Default)]
struct SharedJournal(Arc<Mutex<Journal>>);

impl SharedJournal {
    fn lock(&self) -> MutexGuard<'_, Journal> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn report_to(&self, session: &mut Session) {
        self.lock().results.drain(..).for_each(|(what, result)| session.compared(what, result));
    }
}

pub(super) struct Transactions {
    rng: Rng,
    mix: Mix,
    journal: SharedJournal,
    workers: Vec<SimulatedTask<Worker>>,
    follower: Option<Follower>,
    /// One step in this many adds what is still missing: mostly at once, and otherwise to existing rows.
    delay: u64,
}

impl Transactions {
    pub(super) fn draw(mut rng: Rng, plan: &Scenario) -> Self {
        // Only transfers show whether a backup has split a transaction.
        let parts = if plan.operator.backups == Some(true) && rng.chance(1, 2) { 1 } else { rng.within(1..8) };
        let users = parts & 4 != 0;
        let mix = Mix {
            bank: parts & 1 != 0 || plan.operator.backups == Some(true),
            lists: parts & 2 != 0,
            users,
            truncates: rng.chance(1, 5),
            migrates: users && rng.chance(1, 4),
            workers: rng.within(2..5) as usize,
            period_micros: (plan.workload.duration_micros / 40).max(70_000),
        };
        let is_first = if users { rng.chance(2, 3) } else { mix.truncates && rng.chance(1, 2) };
        let follower =
            rng.chance(2, 3).then(|| Follower::draw(usize::from(!is_first), mix.truncates && is_first, &mut rng));
        let delay = if rng.chance(2, 3) { 1 } else { 2 + plan.workload.duration_micros / 200_000 };
        Self { mix, journal: SharedJournal::default(), workers: Vec::new(), follower, delay, rng }
    }

    pub(super) async fn step(&mut self, session: &mut Session) {
        if self.workers.is_empty() {
            let start = |number| session.simulator.spawn(Worker::new(number, self.mix, session, &self.journal).run());
            self.workers = (0..self.mix.workers).map(start).collect();
        }
        self.journal.report_to(session);
        if self.mix.users && self.rng.chance(1, self.delay) {
            users::define_index(session).await;
        }
        if let Some(follower) = &mut self.follower {
            if self.rng.chance(1, self.delay) {
                follower.enable(session).await;
            }
            follower.step(session, &mut self.rng).await;
        }
        match self.rng.below(40) {
            0 if self.mix.truncates => _ = lifecycle::truncate(session).await,
            4 => _ = session.client().build_progress(&keyspaces()[0], None, TIMEOUT).await,
            1..4 if self.mix.migrates => {
                let changes =
                    Reshape::read(r#"[{"move": {"from": "old", "to": "new"}}]"#).expect("the change is valid");
                let step = MigrationStep::Begin { changes };
                session.submit(Command::Migrate { keyspace: session.keyspace.clone(), step }).await;
            }
            _ => {}
        }
    }

    /// Waits for the last requests.
    async fn stop(&mut self, session: &mut Session) -> Vec<Worker> {
        let mut workers = Vec::new();
        for task in self.workers.drain(..) {
            workers.push(task.join().await.expect("workers are not cancelled"));
        }
        self.journal.report_to(session);
        workers
    }

    pub(super) async fn finish(&mut self, session: &mut Session, is_healthy: bool) {
        let mut workers = self.stop(session).await;
        if is_healthy && session.cluster.placement().supports(Feature::Transactions) {
            for worker in &mut workers {
                worker.timeout = FINAL_TIMEOUT;
                session.insist(async |_| worker.read_everything().await).await;
            }
            if let Some(worker) = workers.first_mut().filter(|_| self.mix.users && session.has_true_clocks) {
                users::finish(worker, session).await;
            }
            let writes = std::mem::take(&mut self.journal.lock().writes);
            if let Some(follower) = &mut self.follower {
                follower.finish(session, &writes).await;
            }
        }
        self.journal.report_to(session);
        let history = std::mem::take(&mut self.journal.lock().lists);
        session.compared("the history of the lists", history.check());
    }
}
