//! The linearizable register workload: clients read, write and delete keys, and half of the changes are compare-and-sets.
//!
//! ```text
//!   write v17 to k3   put v17 │ get k3 ─▶ v9 at 7@n1 ─▶ put v17 if the version is 7@n1 │ ... if the value is v9 │ put v17 if there is none
//! ```

use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::{Changed, Requester};
use cluster::client::{Condition, Versioned};
use cluster::coordinator::Level;
use cluster::outcome::Reported;

use super::values::{key_name, value_text};
use super::{Asked, Boxed, Context, Operations, Workload, outcome, rows};
use crate::check::linearizable::Swap;
use crate::history::{OperationKind, Outcome};
use crate::run::arrivals::Order;

pub(super) struct Registers;

impl Workload for Registers {
    fn keyspace(&self) -> &'static str {
        "registers"
    }
}

impl Operations for Registers {
    fn perform<'a>(&self, client: &'a mut Requester, order: &'a Order, context: Context<'a>) -> Boxed<'a, Asked> {
        Box::pin(perform(client, order, context.levels(order), context.timeout))
    }
}

/// Performs one operation. For a compare-and-set, also returns the expected value.
pub(super) async fn perform(
    client: &mut Requester,
    order: &Order,
    (read, write): (Level, Level),
    timeout: Duration,
) -> Asked {
    // Deletes have no value number, so the key decides: odd keys are deleted conditionally.
    let way = order.value.map_or(u64::from(order.key), |(number, _)| number) % 8;
    if order.kind == OperationKind::Read || way.is_multiple_of(2) {
        return rows::perform(client, order, Some(write), timeout, true).await;
    }
    let key = Bytes::from(key_name(order.key));
    let there = if way == 7 {
        Versioned { value: None, version: None }
    } else {
        let found = client.read(key.clone(), Some(read), timeout).await;
        match found.result {
            Ok(entry) => Versioned { value: entry.value().cloned(), version: entry.version },
            // Nothing was written.
            Err(failure) => return (Outcome::Fail { reason: failure.to_reason() }, found.report).into(),
        }
    };
    let condition = match (&there.value, there.version) {
        (Some(_), Some(version)) if way < 4 => Condition::Version(version),
        (Some(value), _) => Condition::Value(value.clone()),
        (None, _) => Condition::Absent,
    };
    let expected = there.value.as_deref().map(value_text);
    let compared = if let Condition::Value(value) = &condition { Some(value.clone()) } else { None };
    let Reported { result, report, .. } =
        client.put_or_delete_if(key, order.stored(true), Some(condition), Some(write), timeout).await;
    let (asked, found): (Asked, _) = match result {
        Ok(Changed::Made(_)) => ((Outcome::acknowledged(), report).into(), None),
        Ok(Changed::Differs(there)) => {
            let found = there.value.as_deref().map(value_text);
            let reason = format!("the key held {}", found.as_deref().unwrap_or("nothing"));
            let is_wrong = compared.is_some() && there.value == compared;
            (if is_wrong { Asked::wrongly_rejected(reason) } else { Outcome::Fail { reason }.into() }, Some(found))
        }
        Err(failure) => ((outcome(failure), report).into(), None),
    };
    Asked { swap: Some(Swap { expected, found }), ..asked }
}
