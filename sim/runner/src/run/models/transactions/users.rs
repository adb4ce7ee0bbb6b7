//! Users compete for a few addresses under a unique index, which may be created when there are duplicates already.
//!
//! Each worker also has a user of its own, whose address it knows. The index must find that at once, whatever intents are on it.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::{Expiry, Item, Requirement, Search, Wanted};
use cluster::coordinator::Failure;
use cluster::documents::IndexDefinition;
use cluster::metadata::command::Command;
use cluster::outcome::{ErrorCode, FailureKind};
use serde_json::{Value, json};

use super::super::session::{LEVEL, Session, TIMEOUT};
use super::FINAL_TIMEOUT;
use super::worker::Worker;

const USERS: u64 = 4;
const ADDRESSES: u64 = 3;
const INDEX: &str = "by-email";
const RETRY_PAUSE_MICROS: u64 = 700_000;

/// The address of a worker's own user.
#[derive(Default)]
pub(super) struct OwnUser {
    address: Option<u64>,
    /// After an unknown outcome it may change at any time.
    is_in_doubt: bool,
}

fn name(user: u64) -> Bytes {
    format!("user-{user}").into()
}

/// `old` is the field that a migration moves.
fn document(worker: &mut Worker, address: u64) -> Bytes {
    json!({ "email": address, "old": worker.next_serial() }).to_string().into()
}

fn put(worker: &mut Worker, user: u64, address: u64) -> Item {
    let document = document(worker, address);
    Item::put(&worker.keyspaces[0], name(user), document)
}

fn address_of(document: &[u8]) -> Option<u64> {
    serde_json::from_slice::<Value>(document).ok()?["email"].as_u64()
}

/// Takes the next step towards the unique index.
pub(super) async fn define_index(session: &mut Session) {
    let Some(catalog) = session.catalog() else { return };
    let (keyspace, name) = (session.keyspace.clone(), INDEX.to_string());
    if catalog.indexes(&keyspace).is_empty() {
        let on = IndexDefinition::new(&["email"], false, false).expect("the path is valid");
        session.submit(Command::CreateIndex { keyspace: keyspace.clone(), name: name.clone(), on }).await;
    }
    if catalog.uniqueness(&keyspace, INDEX).is_none() {
        session.submit(Command::MakeUnique { keyspace, name }).await;
    }
}

pub(super) async fn step(worker: &mut Worker) {
    let (user, address) = (worker.rng.below(USERS), worker.rng.below(ADDRESSES));
    let other = (user + worker.rng.within(1..USERS)) % USERS;
    let ttl = worker.rng.chance(1, 4).then(|| Expiry::After(Duration::from_micros(worker.rng.within(1_000..300_000))));
    match worker.rng.below(12) {
        0..3 => _ = audit(worker).await,
        3 => _ = worker.client(0).delete(name(user), LEVEL, TIMEOUT).await,
        4..7 => {
            let document = document(worker, address);
            worker.client(0).set_expiry(ttl);
            _ = worker.client(0).put(name(user), document, LEVEL, TIMEOUT).await;
            worker.client(0).set_expiry(None);
        }
        7 => {
            let items =
                vec![put(worker, user, address).with_expiry(ttl), Item::delete(&worker.keyspaces[0], name(other))];
            _ = worker.transact(items, 1).await;
        }
        8 | 9 => {
            let second = worker.rng.below(ADDRESSES);
            let items = vec![put(worker, user, address), put(worker, other, second)];
            _ = worker.transact(items, 2).await;
        }
        _ => move_own_user(worker, user).await,
    }
}

/// Whether the worker's node knows that the index is built.
fn is_built(worker: &Worker) -> bool {
    let serving = worker.node.and_then(|node| worker.cluster.member(node).serving());
    serving.and_then(|node| node.keyspaces().uniqueness(&worker.keyspaces[0], INDEX)).is_some_and(|it| it.is_built)
}

/// Returns whether the index was built.
async fn audit(worker: &mut Worker) -> Result<bool, Failure> {
    let (is_built, keyspace) = (is_built(worker), worker.keyspaces[0].clone());
    let users = worker.read(Vec::from_iter((0..USERS).map(|user| Item::get(&keyspace, name(user))))).await?.items;
    let addresses = Vec::from_iter(users.iter().filter_map(|user| address_of(user.value.as_deref()?)));
    let is_unique = !is_built || BTreeSet::from_iter(&addresses).len() == addresses.len();
    worker.compared("the users", is_unique.then_some(()).ok_or(format!("have the addresses {addresses:?}")));
    Ok(is_built)
}

/// The transaction is often cancelled, which must leave the old address in the index.
async fn move_own_user(worker: &mut Worker, other: u64) {
    let (user, address) = (USERS + worker.number as u64, worker.next_serial());
    let items =
        vec![put(worker, user, address), Item::get(&worker.keyspaces[0], name(other)).when(Requirement::Absent)];
    match worker.transact(items, 1).await {
        Ok(result) if result.is_committed => worker.own_user.address = Some(address),
        result => worker.own_user.is_in_doubt |= result.is_err_and(|error| error.is_unknown()),
    }
    let is_known = !worker.own_user.is_in_doubt && !worker.mix.truncates;
    for asked in
        BTreeSet::from_iter(worker.own_user.address.into_iter().chain([address])).into_iter().filter(|_| is_known)
    {
        let wanted = Wanted { on: INDEX.to_string(), equals: Some(asked.to_string()), ..Wanted::default() };
        if let Ok(found) =
            worker.client(0).search(&Search::index(wanted), Bytes::new(), 10, LEVEL, TIMEOUT).await.result
        {
            let keys = Vec::from_iter(found.rows.into_iter().map(|row| row.key));
            let expected = Vec::from_iter((worker.own_user.address == Some(asked)).then(|| name(user)));
            let is_right = keys == expected || found.next.is_some();
            let difference = format!("returned {keys:?} instead of {expected:?}");
            worker.compared(format!("a query for the address {asked}"), is_right.then_some(()).ok_or(difference));
        }
    }
}

/// A short GC grace period cuts the timeout to 100 ms, in which a slow disk rarely completes the four rounds of a unique write.
/// The pause lets an attempt's intents be resolved, which would cost the next one further rounds.
async fn write_finally(worker: &mut Worker, user: u64, document: Option<Bytes>) -> Result<(), Failure> {
    let mut attempts_left = 100;
    loop {
        let written = match document.clone() {
            Some(document) => worker.client(0).put(name(user), document, LEVEL, FINAL_TIMEOUT).await,
            None => worker.client(0).delete(name(user), LEVEL, FINAL_TIMEOUT).await,
        };
        match written.result {
            Err(failure) if attempts_left > 1 && !failure.code().is_caller_error() => attempts_left -= 1,
            result => return result.map(drop),
        }
        worker.simulator.sleep_micros(RETRY_PAUSE_MICROS).await;
    }
}

/// The build must finish once the duplicates are gone. Then every address can be taken, and by one user only.
pub(super) async fn finish(worker: &mut Worker, session: &mut Session) {
    let not_yet = |reason: &str| Failure::not_applied(FailureKind::Timeout, reason);
    let check = async |session: &mut Session| {
        define_index(session).await;
        worker.choose_node();
        let was_built = audit(worker).await?;
        for user in 0..USERS {
            write_finally(worker, user, None).await?;
        }
        if !was_built {
            let keyspace = worker.keyspaces[0].clone();
            let progress = worker.client(0).build_progress(&keyspace, Some(INDEX), TIMEOUT).await;
            return Err(not_yet(&format!("the unique index is not built: {progress:?}")));
        }
        for (user, address) in (0..USERS).zip((0..ADDRESSES).cycle()) {
            let document = document(worker, address);
            match (write_finally(worker, user, Some(document)).await, user < ADDRESSES) {
                (Err(failure), false) if failure.code() == ErrorCode::UniqueViolation => {}
                // A write from before may have been applied only now.
                (Ok(_), false) => return audit(worker).await.and(Err(not_yet("a taken address was taken again"))),
                (result, _) => result?,
            }
        }
        Ok(())
    };
    session.insist(check).await;
}
