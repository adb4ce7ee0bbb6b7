//! Metadata commands that the cluster must refuse, each with its error code.
//! They name a keyspace of the reference, so later requests show if one has changed it.

use cluster::documents::IndexDefinition;
use cluster::metadata::Command;
use cluster::metadata::{self, Conflict, ExpectedSetting, Kind, MigrationStep};
use cluster::world::NodeId;
use stormglass_client::ErrorCode::{self, *};

use super::super::judge::MISSING_KEYSPACE;
use super::keyspace::Keyspace;
use super::session::{Session, blames_caller};
use crate::fault::dice::one_of;

fn commands(keyspace: &Keyspace) -> Vec<(Command, ErrorCode)> {
    let node = NodeId(100);
    let name = || keyspace.name.clone();
    let missing = || MISSING_KEYSPACE.to_string();
    let single = || metadata::Keyspace { replication: 1, ..Default::default() };
    let siblings = || metadata::Keyspace { conflict: Conflict::Siblings, ..single() };
    let create = |name, keyspace| Command::CreateKeyspace { name, keyspace };
    let migrate = |step| Command::Migrate { keyspace: name(), step };
    let on = IndexDefinition::new(&[missing()], false, false).expect("the path is valid");
    let expected = Some(ExpectedSetting::Value(missing()));
    let mut commands = vec![
        (keyspace.create(), AlreadyExists),
        (create("a/b".to_string(), single()), InvalidRequest),
        (create("x".repeat(256), single()), InvalidRequest),
        (create(missing(), metadata::Keyspace { replication: 100, ..single() }), InvalidRequest),
        (create(missing(), metadata::Keyspace { read: "2".to_string(), ..single() }), InvalidConsistencyLevel),
        (Command::CreateKeyspaceOfKind { name: missing(), keyspace: siblings(), kind: Kind::Document }, InvalidRequest),
        (Command::AlterKeyspace { name: name(), keyspace: siblings() }, UnsupportedOperation),
        (Command::DropKeyspace { name: missing() }, KeyspaceNotFound),
        (Command::Set { name: missing(), value: None, expected }, ConditionFailed),
        (Command::CreateIndex { keyspace: name(), name: String::new(), on: on.clone() }, InvalidRequest),
        (Command::AddNode { node, address: "no port".to_string() }, InvalidRequest),
        (Command::Weigh { node, percent: 100 }, NotFound),
        (Command::RemoveNode { node }, NotFound),
        (Command::Rules { version: 1 }, InvalidState),
        (Command::OpenGate { name: missing() }, NotFound),
    ];
    if keyspace.has_documents {
        commands.push((Command::DropIndex { keyspace: name(), name: missing() }, IndexNotFound));
    } else {
        commands.push((Command::CreateIndex { keyspace: name(), name: missing(), on }, UnsupportedOperation));
        commands.push((Command::SetSchema { keyspace: name(), schema: None }, UnsupportedOperation));
    }
    if !keyspace.is_linearizable {
        commands
            .push((Command::SetFeed { keyspace: name(), retention_micros: Some(60_000_000) }, UnsupportedOperation));
    } else if keyspace.has_documents && !keyspace.is_migrating {
        commands.push((migrate(MigrationStep::Begin { changes: Vec::new() }), InvalidRequest));
        commands.push((migrate(MigrationStep::Close), InvalidState));
    }
    commands
}

pub(super) async fn send(session: &mut Session, keyspace: &Keyspace) {
    if session.rng.chance(1, 20) {
        open_gate(session).await;
    }
    let (command, code) = one_of(&mut session.rng, &commands(keyspace));
    expect(session, command, code).await;
}

/// Unlike the missing gate above, this one opens, and may do so again.
async fn open_gate(session: &mut Session) {
    match session.try_change(Command::OpenGate { name: "siblings".to_string() }).await {
        Ok(_) => session.findings.replies += 1,
        Err(error) if !blames_caller(&error) => {}
        Err(error) => session.wrong(format_args!("the gate of siblings must open, but returned {error:?}")),
    }
}

/// The judge decides about an error that does not blame the caller.
pub(super) async fn expect(session: &mut Session, command: Command, code: ErrorCode) {
    match session.try_change(command.clone()).await {
        Err(error) if error.code == code => session.findings.replies += 1,
        Err(error) if !blames_caller(&error) => {}
        other => session.wrong(format_args!("{command:?} must be refused as {code}, but returned {other:?}")),
    }
}
