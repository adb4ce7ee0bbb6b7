//! Appends to lists and reads them, in transactions and alone. The history must be strictly serializable.
//!
//! ```text
//!   list-2 {"e31": 0, "e70": 0}      a merge patch adds its member at the end, and creates a missing list
//! ```
//!
//! A condition on the version of an earlier read counts as a read in its transaction. Two such transactions can form a write skew.

use std::ops::Range;

use cluster::client::{Item, Patched, Requirement, Transacted};
use cluster::documents::Patch;
use cluster::outcome::Error;
use stormglass_check::check::cycles::{Level, TransactionVerdict, verify_transactions};

use super::super::session::{LEVEL, TIMEOUT};
use super::worker::Worker;
use crate::history::transactions::{Step, TransactionHistory, TransactionOutcome};

const LISTS: u32 = 3;

#[derive(Default)]
pub(super) struct History {
    last_event: u64,
    last_value: u32,
    transactions: Vec<(Range<u64>, TransactionOutcome, Vec<Step>)>,
}

impl History {
    fn event(&mut self) -> u64 {
        self.last_event += 1;
        self.last_event
    }

    pub(super) fn check(self) -> Result<(), String> {
        let mut history = TransactionHistory::default();
        (0..LISTS).for_each(|list| _ = history.key(&name(list)));
        (0..=self.last_value).for_each(|value| _ = history.value(&value.to_string()));
        for (events, outcome, steps) in self.transactions {
            history.push(events.start, 0, events, outcome, &steps).map_err(|fault| fault.to_string())?;
        }
        let history = history.finish().map_err(|(_, fault)| fault.to_string())?;
        let verified = verify_transactions(&history, Level::STRICT_SERIALIZABLE, None);
        match verified.report.anomalies.first().filter(|_| verified.verdict == TransactionVerdict::Fails) {
            Some(anomaly) => {
                Err(format!("has {}: {}; {}", anomaly.kind, anomaly.explanation, anomaly.steps.join("; ")))
            }
            None => Ok(()),
        }
    }
}

fn name(list: u32) -> String {
    format!("list-{list}")
}

fn read_of(list: u32, document: Option<&[u8]>) -> Step {
    let text = String::from_utf8_lossy(document.unwrap_or_default());
    let values = Vec::from_iter(text.split('"').filter_map(|part| part.strip_prefix('e')?.parse().ok()));
    if values.is_empty() { Step::ReadNothing(list) } else { Step::ReadList(list, values) }
}

fn new_append(worker: &Worker, list: u32) -> (Step, Patch) {
    let history = &mut worker.journal.lock().lists;
    history.last_value += 1;
    (Step::Append(list, history.last_value), Patch::Merge(format!(r#"{{"e{}":0}}"#, history.last_value).into()))
}

fn begin(worker: &Worker) -> u64 {
    worker.journal.lock().lists.event()
}

fn end(worker: &Worker, invoked: u64, outcome: TransactionOutcome, steps: Vec<Step>) {
    let history = &mut worker.journal.lock().lists;
    let completed = history.event();
    history.transactions.push((invoked..completed, outcome, steps));
}

/// Every item of a committed transaction has returned its list.
fn end_transaction(
    worker: &Worker,
    invoked: u64,
    (mut steps, lists): (Vec<Step>, &[u32]),
    result: &Result<Transacted, Error>,
) {
    let outcome = match result {
        Ok(result) if result.is_committed => {
            steps.extend(lists.iter().zip(&result.items).map(|(list, item)| read_of(*list, item.value.as_deref())));
            TransactionOutcome::Committed
        }
        Err(error) if error.is_unknown() => TransactionOutcome::Unknown,
        _ => TransactionOutcome::Aborted,
    };
    end(worker, invoked, outcome, steps);
}

pub(super) async fn step(worker: &mut Worker) {
    let first = worker.rng.below(LISTS.into()) as u32;
    let lists = Vec::from_iter((0..worker.rng.within(2..4) as u32).map(|place| (first + place) % LISTS));
    match worker.rng.below(8) {
        0 => get(worker, first).await,
        1 => append_alone(worker, first).await,
        2 | 3 => _ = read(worker, &lists).await,
        4 | 5 => {
            if let Ok(read) = read(worker, &lists).await {
                let unchanged = read.items.iter().map(|item| item.version.filter(|_| item.value.is_some()));
                let unchanged = unchanged.map(|version| version.map_or(Requirement::Absent, Requirement::Version));
                append(worker, &lists, 1, unchanged.collect()).await;
            }
        }
        _ => {
            let writes = worker.rng.within(1..lists.len() as u64 + 1) as usize;
            append(worker, &lists, writes, Vec::new()).await;
        }
    }
}

/// Appends to the first `writes` lists, and reads the others.
async fn append(worker: &mut Worker, lists: &[u32], writes: usize, requirements: Vec<Requirement>) {
    let (mut steps, mut items) = (Vec::new(), Vec::new());
    for (place, list) in lists.iter().enumerate() {
        let mut item = Item::get(&worker.keyspaces[1], name(*list));
        if place < writes {
            let (step, patch) = new_append(worker, *list);
            item = Item::patch(&worker.keyspaces[1], name(*list), patch);
            steps.push(step);
        }
        items.push(requirements.get(place).cloned().into_iter().fold(item, Item::when));
    }
    let invoked = begin(worker);
    let result = worker.transact(items, writes).await;
    end_transaction(worker, invoked, (steps, lists), &result);
    if let Some(committed) = result.ok().filter(|result| result.is_committed) {
        for (item, required) in committed.items.iter().zip(&requirements).skip(writes) {
            let holds =
                if item.value.is_some() { item.version.map(Requirement::Version) } else { Some(Requirement::Absent) };
            let broken = || format!("required {required:?}, and committed on {item:?}");
            worker.compared("a transaction", (holds.as_ref() == Some(required)).then_some(()).ok_or_else(broken));
        }
        // This read races with the resolution of the intent.
        if worker.rng.chance(1, 2) {
            get(worker, lists[0]).await;
        }
    }
}

async fn read(worker: &mut Worker, lists: &[u32]) -> Result<Transacted, Error> {
    let (invoked, keyspace) = (begin(worker), worker.keyspaces[1].clone());
    let result = worker.read(Vec::from_iter(lists.iter().map(|list| Item::get(&keyspace, name(*list))))).await;
    if result.is_ok() {
        end_transaction(worker, invoked, (Vec::new(), lists), &result);
    }
    result
}

pub(super) async fn read_all(worker: &mut Worker) -> Result<(), Error> {
    read(worker, &Vec::from_iter(0..LISTS)).await.map(drop)
}

async fn get(worker: &mut Worker, list: u32) {
    let invoked = begin(worker);
    if let Ok(read) = worker.client(1).get(name(list).into(), LEVEL, TIMEOUT).await.result {
        end(worker, invoked, TransactionOutcome::Committed, vec![read_of(list, read.value.as_deref())]);
    }
}

async fn append_alone(worker: &mut Worker, list: u32) {
    let ((step, patch), invoked) = (new_append(worker, list), begin(worker));
    let (outcome, read) = match worker.client(1).patch(name(list).into(), &patch, None, LEVEL, TIMEOUT).await.result {
        Ok(Patched::Made { document, .. }) => (TransactionOutcome::Committed, Some(read_of(list, Some(&document)))),
        Err(failure) if failure.unknown => (TransactionOutcome::Unknown, None),
        _ => (TransactionOutcome::Aborted, None),
    };
    end(worker, invoked, outcome, [step].into_iter().chain(read).collect());
}
