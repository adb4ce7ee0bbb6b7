//! The shopping cart workload, in a keyspace that keeps siblings. A client reads a cart and writes it back with the causal context
//! that it read, so concurrent changes become siblings.
//!
//! ```text
//!   write v17 to k3   get k3 ─▶ "v3 v9" and "v3 v12", context c ─▶ put "v3 v9 v12 v17" with c
//!   delete in k3      get k3 ─▶ the same                        ─▶ put "v3 v12" with c, or delete all with c
//!   read k3           "v3 v9 v12 v17": the union of all siblings
//! ```

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::Entry;
use cluster::client::requester::Requester;
use cluster::coordinator::Level;

use super::values::key_name;
use super::{Asked, Boxed, Context, Operations, SetFindings, Workload, outcome};
use crate::check::lost_writes::FinalValues;
use crate::check::removals::{Rewrite, Rewrites};
use crate::history::{History, OperationKind, Outcome};
use crate::run::arrivals::Order;
use crate::scenario::{Durability, Scenario};

/// One delete in this many clears the cart; the others remove one item.
const CLEARED_ONE_IN: u64 = 4;

pub(super) struct Carts;

impl Workload for Carts {
    fn keyspace(&self) -> &'static str {
        "carts"
    }

    fn contents(&self, read: &Entry) -> Option<String> {
        contents(read)
    }

    /// A cart is read before it is written.
    fn needs_only_recorded_level(&self, plan: &Scenario) -> bool {
        plan.workload.consistency.read == plan.workload.consistency.write
    }

    fn check_sets(
        &self,
        _: &Scenario,
        history: &History,
        rewrites: &Rewrites,
        last: &FinalValues,
        micros: u64,
    ) -> Option<SetFindings> {
        Some(crate::check::carts::check(history, rewrites, last, micros))
    }
}

impl Operations for Carts {
    fn perform<'a>(&self, client: &'a mut Requester, order: &'a Order, context: Context<'a>) -> Boxed<'a, Asked> {
        // A read would repair a replica that has forgotten its own unsynced siblings, before it creates the next one.
        let adds_blindly = context.plan.cluster.durability != Durability::Always;
        Box::pin(perform(client, order, context.levels(order), (context.timeout, adds_blindly), context.now_micros))
    }
}

/// The sorted union of a cart's siblings; `None` if it is empty.
fn contents(values: &Entry) -> Option<String> {
    let texts: Vec<String> = values.values.iter().map(|value| String::from_utf8_lossy(value).into_owned()).collect();
    let items: BTreeSet<&str> = texts.iter().flat_map(|text| text.split(' ')).filter(|item| !item.is_empty()).collect();
    (!items.is_empty()).then(|| items.into_iter().collect::<Vec<_>>().join(" "))
}

/// Reads a cart, adds an item or removes items. If `adds_blindly`, some items are added without a read.
async fn perform(
    client: &mut Requester,
    order: &Order,
    (read, write): (Level, Level),
    (timeout, adds_blindly): (Duration, bool),
    now_micros: impl Fn() -> u64,
) -> Asked {
    let key = Bytes::from(key_name(order.key));
    if let Some((number, _)) = order.value.filter(|(number, _)| adds_blindly && number.is_multiple_of(2)) {
        let done = client.put(key, format!("v{number}").into(), Some(write), timeout).await;
        return rewritten(done, "", "");
    }
    let found = client.read(key.clone(), Some(read), timeout).await;
    let cart = match found.result {
        Ok(cart) => cart,
        Err(failure) if order.kind == OperationKind::Read => return (outcome(failure), found.report).into(),
        // Nothing was written.
        Err(failure) => return (Outcome::Fail { reason: failure.to_reason() }, found.report).into(),
    };
    let held = contents(&cart);
    if order.kind == OperationKind::Read {
        return (Outcome::Ok { value: held }, found.report).into();
    }
    let found = held.unwrap_or_default();
    let things: Vec<&str> = found.split(' ').filter(|thing| !thing.is_empty()).collect();
    // The response time serves as a deterministic random number.
    let way = now_micros();
    if order.kind == OperationKind::Delete && way.is_multiple_of(CLEARED_ONE_IN) {
        let done = client.delete_knowing(key, cart.context, Some(write), timeout).await;
        return rewritten(done, &found, &found);
    }
    let place = (way / CLEARED_ONE_IN) as usize % things.len().max(1);
    let taken = things.get(place).filter(|_| order.kind == OperationKind::Delete).copied().unwrap_or_default();
    let added = order.value.map(|(number, _)| format!("v{number}"));
    let left = things.into_iter().filter(|thing| *thing != taken).chain(added.as_deref());
    let value = Bytes::from(left.collect::<Vec<_>>().join(" "));
    let done = client.put_knowing(key, value, cart.context, Some(write), timeout).await;
    rewritten(done, taken, &found)
}

/// The outcome of a write that has `found` these items, and has `taken` those out.
fn rewritten(done: impl Into<Asked>, taken: &str, found: &str) -> Asked {
    Asked {
        version: None,
        rewrite: Some(Rewrite { taken: taken.to_string(), found: found.to_string() }),
        ..done.into()
    }
}
