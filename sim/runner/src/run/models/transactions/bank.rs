//! Transfers between accounts that begin at 0. Each also adds to its worker's own count, which only that worker changes.
//!
//! ```text
//!   account-0 {"n": -7}   account-3 {"n": 7}   count-1 {"n": 1}
//! ```

use std::ops::RangeInclusive;

use cluster::client::{Client, Item, ItemResult, Patched, Requirement, Transaction};
use cluster::documents::Comparison;
use cluster::outcome::Error;
use serde_json::Value;

use super::super::session::{LEVEL, TIMEOUT};
use super::worker::Worker;
use crate::world::ClientWorld;

const ACCOUNTS: u64 = 4;

/// A transfer may require that its source has at least this.
const OVERDRAFT: i64 = -5;

/// What a worker's count may be.
pub(super) struct Teller(RangeInclusive<i64>);

impl Default for Teller {
    fn default() -> Self {
        Self(0..=0)
    }
}

fn number(document: Option<&[u8]>) -> i64 {
    let document: Value = document.and_then(|bytes| serde_json::from_slice(bytes).ok()).unwrap_or_default();
    document["n"].as_i64().unwrap_or(0)
}

fn account(worker: &Worker, account: u64) -> (&str, String) {
    let keyspace = if worker.mix.truncates { 1 } else { account as usize % 2 };
    (&worker.keyspaces[keyspace], format!("account-{account}"))
}

fn count_key(worker: &Worker) -> String {
    format!("count-{}", worker.number)
}

pub(super) async fn step(worker: &mut Worker) {
    match worker.rng.below(8) {
        0 | 1 => _ = audit(worker).await,
        2 => count_alone(worker).await,
        _ => transfer(worker).await,
    }
}

async fn transfer(worker: &mut Worker) {
    let (from, amount) = (worker.rng.below(ACCOUNTS), worker.rng.within(1..10) as i64);
    let to = (from + worker.rng.within(1..ACCOUNTS)) % ACCOUNTS;
    let (is_checked, has_note) = (worker.rng.chance(1, 3), worker.mix.truncates && worker.rng.chance(1, 2));
    let add = |(keyspace, key): (&str, String), by: i64| Item::increment(keyspace, key, "n", by);
    let mut withdrawal = add(account(worker, from), -amount);
    if is_checked {
        withdrawal = withdrawal.when(Requirement::Field("n".into(), Comparison::AtLeast, OVERDRAFT.to_string()));
    }
    let mut items =
        vec![withdrawal, add(account(worker, to), amount), add((&worker.keyspaces[1], count_key(worker)), 1)];
    items.extend(has_note.then(|| add((&worker.keyspaces[0], "note".to_string()), 1)));
    let writes = items.len();
    match worker.transact(items, writes).await {
        Ok(result) if result.is_committed => {
            let before = number(result.items[0].value.as_deref()) + amount;
            let is_covered = !is_checked || before >= OVERDRAFT;
            worker.compared("a transfer", is_covered.then_some(()).ok_or(format!("took from a balance of {before}")));
            counted(worker, Ok(result.items[2].value.as_deref()));
        }
        Ok(_) => {}
        Err(error) => counted(worker, Err(error.is_unknown())),
    }
}

/// A single write, which is repeated under an idempotency key.
async fn count_alone(worker: &mut Worker) {
    let key = worker.may_repeat.then(|| worker.next_serial().to_string());
    let mut is_in_doubt = false;
    for _ in 0..if key.is_some() { 3 } else { 1 } {
        let counter = count_key(worker).into();
        let client = worker.client(1);
        client.set_idempotency_key(key.clone().map(Into::into));
        match client.increment(counter, ("n", 1), None, LEVEL, TIMEOUT).await.result {
            Ok(Patched::Made { document, .. }) => return counted(worker, Ok(Some(&document))),
            Ok(other) => return worker.compared("an increment", Err(format!("was declined: {other:?}"))),
            Err(failure) => is_in_doubt |= failure.unknown,
        }
        worker.choose_node();
    }
    counted(worker, Err(is_in_doubt));
}

/// Notes the new count, or whether a failed request may still add to it.
fn counted(worker: &mut Worker, result: Result<Option<&[u8]>, bool>) {
    let Teller(count) = &mut worker.bank;
    *count = count.start() + i64::from(result.is_ok())..=count.end() + i64::from(result != Err(false));
    result.into_iter().for_each(|document| compare_count(worker, number(document)));
}

fn compare_count(worker: &mut Worker, seen: i64) {
    let expected = worker.bank.0.clone();
    let result =
        expected.contains(&seen).then_some(()).ok_or(format!("is {seen}, but its client has counted to {expected:?}"));
    worker.bank.0 = seen..=*expected.end();
    worker.compared(count_key(worker), result);
}

fn balanced(accounts: &[ItemResult]) -> Result<(), String> {
    let balances = Vec::from_iter(accounts.iter().map(|item| number(item.value.as_deref())));
    (balances.iter().sum::<i64>() == 0).then_some(()).ok_or(format!("hold {balances:?}, whose sum is not 0"))
}

pub(super) async fn audit(worker: &mut Worker) -> Result<(), Error> {
    let accounts = (0..ACCOUNTS).map(|it| account(worker, it));
    let items = [(&*worker.keyspaces[1], count_key(worker))].into_iter().chain(accounts);
    let items = Vec::from_iter(items.map(|(keyspace, key)| Item::get(keyspace, key)));
    let items = worker.read(items).await?.items;
    compare_count(worker, number(items[0].value.as_deref()));
    worker.compared("the accounts", balanced(&items[1..]));
    Ok(())
}

/// Reads the accounts in restored copies of the two keyspaces. The inner error says how they are wrong.
pub(in crate::run) async fn check_sum(
    client: &mut Client<ClientWorld>,
    keyspaces: &[String; 2],
) -> Result<Result<(), String>, Error> {
    let items =
        keyspaces.iter().flat_map(|it| (0..ACCOUNTS).map(move |account| Item::get(it, format!("account-{account}"))));
    let read = client.transact(&Transaction::new(items), TIMEOUT).await?.committed()?;
    Ok(balanced(&read).map_err(|reason| format!("the accounts of {} {reason}", keyspaces[0])))
}
