//! Runs a campaign: its shard, jobs and limits, the repeated runs, and its directory.
//!
//! ```text
//!   stored results ─▶ resume ─▶ remaining items ─▶ pool: generate, run, perhaps repeat ─▶ in order: store, learn, count ─▶ junit.xml
//! ```
//!
//! Results are consumed in the order of the work, so they do not depend on the number of jobs.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read as _;
use std::ops::{ControlFlow, RangeInclusive};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use xxhash_rust::xxh3::{Xxh3, xxh3_64};

use super::pool::for_each_in_order;
use super::{Campaign, Folder, FolderError, Identity, Item, Record, Shard, Summary, Work, junit};

/// Ends a campaign at a deadline or on request. Clones share the request, so a long run can watch for it, or make it.
#[derive(Debug, Clone, Default)]
pub struct Stop {
    deadline: Option<Instant>,
    is_requested: Arc<AtomicBool>,
}

impl Stop {
    /// Is due at `deadline`, if there is one.
    pub fn at(deadline: Option<Instant>) -> Self {
        Self { deadline, is_requested: Arc::default() }
    }

    /// Is due after `time`, if there is one.
    pub fn after(time: Option<Duration>) -> Self {
        Self::at(time.and_then(|time| Instant::now().checked_add(time)))
    }

    /// Makes it due now.
    pub fn request(&self) {
        self.is_requested.store(true, Ordering::Relaxed);
    }

    /// Whether no more work should start.
    pub fn is_due(&self) -> bool {
        self.is_requested.load(Ordering::Relaxed) || self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }
}

/// How much of a [`Campaign`] is run, and how. See that trait for an example.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Driver {
    /// The seeds.
    pub seeds: RangeInclusive<u64>,
    /// The part to run. Default: all.
    pub shard: Shard,
    /// Parallel runs. Default: one per CPU.
    pub jobs: usize,
    /// No run starts once this is due. Default: never.
    pub stop: Stop,
    /// The campaign ends after this many failures. Default: no limit.
    pub failures_max: Option<u64>,
}

impl Driver {
    /// Runs all of these seeds.
    pub fn new(seeds: RangeInclusive<u64>) -> Self {
        Self { seeds, shard: Shard::WHOLE, jobs: Self::default_jobs(), stop: Stop::default(), failures_max: None }
    }

    /// One for each CPU.
    pub fn default_jobs() -> usize {
        std::thread::available_parallelism().map_or(1, usize::from)
    }

    /// The runs of a campaign.
    pub fn work(&self, campaign: &impl Campaign) -> Work {
        Work {
            scenarios: campaign.scenarios().len(),
            seeds: (*self.seeds.start(), *self.seeds.end()),
            shard: self.shard,
        }
    }

    /// The identity to open its directory with. `program` identifies the build; see [`build_id`].
    pub fn identity(&self, campaign: &impl Campaign, program: String) -> Identity {
        Identity {
            program,
            scenarios: campaign.scenarios(),
            fingerprint: format!("{:016x}", xxh3_64(campaign.settings().as_bytes())),
            seeds: format!("{}..{}", self.seeds.start(), self.seeds.end()),
            shard: self.shard.to_string(),
        }
    }

    /// Executes the runs that `folder` does not have yet, and calls `watch` before the first run and after each. Afterwards
    /// `folder`, if given, holds all results in work order, and `junit.xml`.
    ///
    /// # Errors
    ///
    /// Only with a `folder`: it cannot be written, or holds results that are not this campaign's.
    pub fn run(
        &self,
        campaign: &impl Campaign,
        mut folder: Option<&mut Folder>,
        watch: &mut dyn FnMut(&Summary),
    ) -> Result<Summary, FolderError> {
        let scenarios = campaign.scenarios();
        let mut summary = Summary::default();
        let mut reached = BTreeSet::new();
        let mut items = self.work(campaign).items();
        if let Some(folder) = &mut folder {
            folder.resume_records(&mut |_, record| {
                let item = items.find(|item| campaign.selects(*item)).ok_or("the campaign has no more runs")?;
                let scenario = &scenarios[item.place];
                if (scenario, item.seed) != (&record.outcome.scenario, record.outcome.seed) {
                    return Err(format!("expected the run of {scenario} seed {} here", item.seed));
                }
                reached.extend(record.outcome.new_states.iter().copied());
                summary.add(item, &record.outcome);
                campaign.learn(item, &record)
            })?;
        }
        watch(&summary);
        let has_enough = |summary: &Summary| self.failures_max.is_some_and(|most| summary.failures() >= most);
        let mut stored = Ok(());
        let mut items = items.peekable();
        while stored.is_ok() && !has_enough(&summary) && !self.stop.is_due() && items.peek().is_some() {
            let batch = items.by_ref().take(usize::try_from(campaign.lookahead().max(1)).unwrap_or(usize::MAX));
            let execute = |item: Item| campaign.selects(item).then(|| execute(campaign, item, &scenarios[item.place]));
            for_each_in_order(batch, self.jobs, &|| !self.stop.is_due(), &execute, |item, record| {
                let Some(mut record) = record else { return ControlFlow::Continue(()) };
                record.outcome.new_states.retain(|state| reached.insert(*state));
                stored = folder.as_mut().map_or(Ok(()), |folder| folder.add_record(&record));
                if stored.is_err() {
                    return ControlFlow::Break(());
                }
                campaign.learn(item, &record).expect("a campaign accepts the results of its own runs");
                summary.add(item, &record.outcome);
                watch(&summary);
                if has_enough(&summary) { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
        }
        stored?;
        if let Some(folder) = folder {
            junit::write(folder, &campaign.name(), &summary, &|scenario, seed| campaign.replay(scenario, seed))?;
        }
        Ok(summary)
    }
}

/// Runs an item, twice if the campaign asks for that.
fn execute(campaign: &impl Campaign, item: Item, scenario: &str) -> Record {
    let started = Instant::now();
    let case = campaign.generate(item);
    let mut result = campaign.run(&case);
    let is_repeated = campaign.repeats(item, &result);
    if is_repeated {
        let again = campaign.run(&case);
        result.cpu_micros += again.cpu_micros;
        result = result.compared_with(&again);
    }
    let wall_micros = u64::try_from(started.elapsed().as_micros()).unwrap_or(u64::MAX);
    result.into_record(scenario.to_string(), item.seed, is_repeated, wall_micros)
}

/// A hash of the running executable, so that a directory never mixes the results of two builds.
pub fn build_id() -> String {
    let mut hasher = Xxh3::new();
    if let Ok(mut file) = std::env::current_exe().and_then(File::open) {
        // Read in chunks: allocating a buffer for the whole file takes longer than hashing it.
        let mut chunk = vec![0; 1 << 17];
        while let Ok(length @ 1..) = file.read(&mut chunk) {
            hasher.update(&chunk[..length]);
        }
    }
    format!("{:016x}", hasher.digest())
}
