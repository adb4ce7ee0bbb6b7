//! Empties a model's keyspace while faults and moves go on.
//! Either way it gets a new id, and none of its rows may come back.

use cluster::Feature;
use cluster::metadata::command::Command;
use cluster::metadata::{Keyspace, Keyspaces};

use super::PAUSE_MICROS;
use super::session::{IsCurrent, Session};

/// Returns whether the keyspace was truncated.
pub(super) async fn truncate(session: &mut Session) -> bool {
    let Some(before) = definition(session) else { return false };
    let is_applied = has_newer_id(&session.keyspace, before.id);
    session.change(Command::Truncate { keyspace: session.keyspace.clone() }, is_applied).await
}

/// Drops a key-value keyspace and creates another of its name. Returns whether it was dropped.
pub(super) async fn recreate(session: &mut Session) -> bool {
    let Some(before) = definition(session) else { return false };
    let name = session.keyspace.clone();
    let id = before.id;
    let dropped = name.clone();
    let is_dropped = Box::new(move |catalog: &Keyspaces| catalog.was_removed(&dropped));
    if !session.change(Command::DropKeyspace { name: name.clone() }, is_dropped).await {
        return false;
    }
    let dropped = name.clone();
    session.expect(Box::new(move |catalog| catalog.get(&dropped).is_none()));
    while session.pause(PAUSE_MICROS).await {
        session.submit(Command::ReleaseName { keyspace: name.clone(), id }).await;
        let create = Command::CreateKeyspace { name: name.clone(), keyspace: Keyspace { id: 0, ..before.clone() } };
        if session.change(create, has_newer_id(&name, id)).await {
            return true;
        }
    }
    session.give_up();
    true
}

/// `None` if the cluster's version cannot do either.
fn definition(session: &Session) -> Option<Keyspace> {
    let catalog = session.catalog().filter(|_| session.cluster.placement().supports(Feature::Truncation))?;
    catalog.get(&session.keyspace).cloned()
}

fn has_newer_id(name: &str, former: u32) -> IsCurrent {
    let name = name.to_string();
    Box::new(move |catalog| catalog.get(&name).is_some_and(|keyspace| keyspace.id > former))
}
