//! Converts between the working commands and what older builds send and log.
//!
//! ```text
//!   Truncate { keyspace }  ◀─▶  {"set": {"name": "/command", "value": "{\"truncate\": ...}"}}
//!   Rejoin { cluster }     ◀─▶  {"found": {"cluster": 87, "members": {}, ...}}
//! ```
//!
//! A request has its released form if there is one, because the receiver may be older. A newer command travels as
//! `{"command": ...}`, which an older node refuses at once.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use stormglass_model::cells::Family;
use stormglass_protocol::Feature;
use stormglass_protocol::access::Principal;
use stormglass_protocol::outcome::Error;
use stormglass_world::NodeId;

use super::{Command, Proposal, Reply, Request};
use crate::command::{self, Command as Working, RejoinMode, Response};
use crate::{Keyspace, SetSources};

/// The reserved setting name that carries an [`Extension`].
const EXTENSION: &str = "/command";

/// A command of cluster version 3. It is logged as a `Set` with an invalid name, which every build rejects alike below that version.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Extension {
    DiskFilled { node: NodeId, disk: u64, epoch: u64, unread: Vec<SetSources> },
    PartitionsFilled { node: NodeId, disk: u64, epoch: u64, unread: Vec<SetSources> },
    CaughtUp { node: NodeId, epoch: u64, read: Vec<SetSources> },
    SetReplication { keyspace: String, replication: usize },
    Resize { after_epoch: u64 },
    Truncate { keyspace: String },
    ReleaseName { keyspace: String, id: u32 },
    CreateKeyspace { name: String, keyspace: Keyspace, model: String },
    AlterFamilies { keyspace: String, families: BTreeMap<String, Family>, at_micros: u64 },
    SetPrincipal { name: String, principal: Option<Principal>, index: u64 },
}

/// Generates both conversions. The list has the variants that are the same in both types.
macro_rules! conversions {
    ($($variant:ident { $($field:ident),* })*) => {
        /// Leaves a `Set` of [`EXTENSION`] as it is.
        fn plain_command(command: Command) -> Working {
            match command {
                $(Command::$variant { $($field),* } => Working::$variant { $($field),* },)*
                Command::CreateIndex { keyspace, name, on } => Working::CreateIndex { keyspace, name, on: on.into() },
                Command::Balance(balance) => Working::Balance(balance),
                Command::DiskFilled { node, disk, epoch } => Working::DiskFilled { node, disk, epoch, unread: Vec::new() },
                Command::PartitionsFilled { node, disk, epoch } => {
                    Working::PartitionsFilled { node, disk, epoch, unread: Vec::new() }
                }
                Command::AlterFamilies { keyspace, families } => Working::AlterFamilies { keyspace, families, at_micros: None },
            }
        }

        /// `None` for a command that no release has.
        pub(super) fn released_command(command: Working) -> Option<Command> {
            Some(match command {
                $(Working::$variant { $($field),* } => Command::$variant { $($field),* },)*
                Working::CreateIndex { keyspace, name, on } => Command::CreateIndex { keyspace, name, on: on.into() },
                Working::Balance(balance) => Command::Balance(balance),
                Working::DiskFilled { node, disk, epoch, unread } if unread.is_empty() => {
                    Command::DiskFilled { node, disk, epoch }
                }
                Working::PartitionsFilled { node, disk, epoch, unread } if unread.is_empty() => {
                    Command::PartitionsFilled { node, disk, epoch }
                }
                Working::AlterFamilies { keyspace, families, at_micros: None } => Command::AlterFamilies { keyspace, families },
                other => {
                    let value = serde_json::to_string(&extension(other)?).expect("a command serializes to JSON");
                    Command::Set { name: EXTENSION.to_string(), value: Some(value), expected: None }
                }
            })
        }
    };
}

conversions! {
    AddNode { node, address }
    AddNodeInZone { node, address, zone }
    SetZone { node, zone }
    DrainNode { node }
    ResumeNode { node }
    RemoveNode { node }
    KnowDisk { node, disk, instead_of, speaks }
    ReplaceDisk { node, disk, instead_of, speaks }
    MoveNode { node, address, instead_of }
    DiskStarted { node, disk, starts, by, speaks }
    Weigh { node, percent }
    MovePartitions { after_epoch, to }
    GiveUpMoving {}
    AcceptLoss { node }
    Rules { version }
    Place { after_epoch, nodes, replication }
    CreateKeyspace { name, keyspace }
    CreateKeyspaceOfKind { name, keyspace, kind }
    SetSchema { keyspace, schema }
    Migrate { keyspace, step }
    DropIndex { keyspace, name }
    AlterKeyspace { name, keyspace }
    DropKeyspace { name }
    Set { name, value, expected }
    OpenGate { name }
    Compare { index, hash }
}

fn extension(command: Working) -> Option<Extension> {
    Some(match command {
        Working::DiskFilled { node, disk, epoch, unread } => Extension::DiskFilled { node, disk, epoch, unread },
        Working::PartitionsFilled { node, disk, epoch, unread } => {
            Extension::PartitionsFilled { node, disk, epoch, unread }
        }
        Working::CaughtUp { node, epoch, read } => Extension::CaughtUp { node, epoch, read },
        Working::SetReplication { keyspace, replication } => Extension::SetReplication { keyspace, replication },
        Working::Resize { after_epoch } => Extension::Resize { after_epoch },
        Working::Truncate { keyspace } => Extension::Truncate { keyspace },
        Working::ReleaseName { keyspace, id } => Extension::ReleaseName { keyspace, id },
        Working::CreateKeyspaceOfModel { name, keyspace, model } => Extension::CreateKeyspace { name, keyspace, model },
        Working::AlterFamilies { keyspace, families, at_micros: Some(at_micros) } => {
            Extension::AlterFamilies { keyspace, families, at_micros }
        }
        Working::SetPrincipal { name, principal, index } => Extension::SetPrincipal { name, principal, index },
        _ => return None,
    })
}

impl From<Extension> for Working {
    fn from(extension: Extension) -> Self {
        match extension {
            Extension::DiskFilled { node, disk, epoch, unread } => Self::DiskFilled { node, disk, epoch, unread },
            Extension::PartitionsFilled { node, disk, epoch, unread } => {
                Self::PartitionsFilled { node, disk, epoch, unread }
            }
            Extension::CaughtUp { node, epoch, read } => Self::CaughtUp { node, epoch, read },
            Extension::SetReplication { keyspace, replication } => Self::SetReplication { keyspace, replication },
            Extension::Resize { after_epoch } => Self::Resize { after_epoch },
            Extension::Truncate { keyspace } => Self::Truncate { keyspace },
            Extension::ReleaseName { keyspace, id } => Self::ReleaseName { keyspace, id },
            Extension::CreateKeyspace { name, keyspace, model } => {
                Self::CreateKeyspaceOfModel { name, keyspace, model }
            }
            Extension::AlterFamilies { keyspace, families, at_micros } => {
                Self::AlterFamilies { keyspace, families, at_micros: Some(at_micros) }
            }
            Extension::SetPrincipal { name, principal, index } => Self::SetPrincipal { name, principal, index },
        }
    }
}

impl From<Command> for Working {
    fn from(command: Command) -> Self {
        match command {
            Command::Set { name, value: Some(encoded), expected } if name == EXTENSION => {
                // Older builds reject a malformed one for its name, even if the metadata is full.
                serde_json::from_str::<Extension>(&encoded)
                    .map_or(Self::Set { name, value: None, expected }, Self::from)
            }
            other => plain_command(other),
        }
    }
}

impl From<Request> for command::Request {
    fn from(request: Request) -> Self {
        match request {
            Request::Change(command) => Self::Change(command.into()),
            Request::Read { prefix, after, stale } => Self::Read { prefix, after, stale },
            Request::Status => Self::Status,
            Request::Found(founding) if founding.members.is_empty() => {
                Self::Rejoin { cluster: founding.cluster, mode: RejoinMode::Refuse }
            }
            Request::Found(founding) => Self::Bootstrap(founding),
            Request::Recover => Self::Recover,
            Request::Transfer { to } => Self::Transfer { to },
        }
    }
}

/// A request that no release has.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Unreleased {
    Command(Working),
    Rejoin { cluster: u64, mode: RejoinMode },
    CheckRecovery {},
}

fn json(value: &impl Serialize) -> Bytes {
    serde_json::to_vec(value).expect("requests, replies and entries serialize to JSON").into()
}

pub fn encode_request(request: command::Request) -> Bytes {
    json(&match request {
        command::Request::Change(command) => match released_command(command.clone()) {
            Some(released) => Request::Change(released),
            None => return json(&Unreleased::Command(command)),
        },
        command::Request::Read { prefix, after, stale } => Request::Read { prefix, after, stale },
        command::Request::Status => Request::Status,
        command::Request::Bootstrap(founding) => Request::Found(founding),
        command::Request::Rejoin { cluster, mode: RejoinMode::Refuse } => Request::rejoin(cluster),
        command::Request::Rejoin { cluster, mode } => return json(&Unreleased::Rejoin { cluster, mode }),
        command::Request::CheckRecovery => return json(&Unreleased::CheckRecovery {}),
        command::Request::Recover => Request::Recover,
        command::Request::Transfer { to } => Request::Transfer { to },
    })
}

pub fn decode_request(json: &[u8]) -> serde_json::Result<command::Request> {
    let names: [&[u8]; 3] = [br#"{"command":"#, br#"{"rejoin":"#, br#"{"check_recovery":"#];
    if names.iter().any(|name| json.starts_with(name)) {
        return serde_json::from_slice(json).map(|request| match request {
            Unreleased::Command(command) => command::Request::Change(command),
            Unreleased::Rejoin { cluster, mode } => command::Request::Rejoin { cluster, mode },
            Unreleased::CheckRecovery {} => command::Request::CheckRecovery,
        });
    }
    serde_json::from_slice::<Request>(json).map(Into::into)
}

pub fn encode_response(response: Response) -> Bytes {
    json(&match response {
        Response::Done(answer) => Reply::Done(answer),
        Response::Rejected(error) => Reply::Refused(error.code.attach(&error.message)),
        Response::Unknown(why) => Reply::Again(why),
        Response::NotStarted(error) => Reply::Unable(reason_with_code(&error)),
        Response::NotLeader { leader } => Reply::AskAnother { leader },
    })
}

/// A reason leaves out the code that its kind of failure implies, but this reply has no kind.
fn reason_with_code(error: &Error) -> String {
    let reason = error.to_reason();
    if Error::of_reason(&reason).code == error.code { reason } else { error.code.attach(&reason) }
}

pub fn decode_response(json: &[u8]) -> serde_json::Result<Response> {
    Ok(match serde_json::from_slice(json)? {
        Reply::Done(answer) => Response::Done(answer),
        Reply::Refused(reason) => Response::Rejected(Error::of_reason(&reason)),
        Reply::Again(why) => Response::Unknown(why),
        Reply::Unable(reason) => Response::NotStarted(Error::of_reason(&reason)),
        Reply::AskAnother { leader } => Response::NotLeader { leader },
    })
}

/// A proposal as the members of a cluster at this version understand it.
pub(super) fn working_proposal(proposal: Proposal, cluster_version: u32) -> command::Proposal {
    let Proposal { client, sequence, since, at_micros, command } = proposal;
    let command = if Feature::Handover.is_in(cluster_version) { command.into() } else { plain_command(command) };
    command::Proposal { client, sequence, since, at_micros, command }
}

/// The payload of a log entry: `command` below cluster version 4, and `change` from then on.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    client: u64,
    sequence: u64,
    since: u64,
    at_micros: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    command: Option<Command>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    change: Option<Working>,
}

/// `None` if a cluster at this version cannot log the command.
pub fn encode_entry(proposal: command::Proposal, cluster_version: u32) -> Option<Bytes> {
    let command::Proposal { client, sequence, since, at_micros, command } = proposal;
    let (command, change) = match Feature::NativeCommands.is_in(cluster_version) {
        true => (None, Some(command)),
        false => (Some(released_command(command)?), None),
    };
    Some(json(&Entry { client, sequence, since, at_micros, command, change }))
}

/// Reads a log entry that is applied at this cluster version.
pub fn decode_entry(json: &[u8], cluster_version: u32) -> serde_json::Result<command::Proposal> {
    let Entry { client, sequence, since, at_micros, command, change } = serde_json::from_slice(json)?;
    match (command, change) {
        (Some(command), None) => {
            Ok(working_proposal(Proposal { client, sequence, since, at_micros, command }, cluster_version))
        }
        (None, Some(command)) => Ok(command::Proposal { client, sequence, since, at_micros, command }),
        _ => Err(serde::de::Error::custom("expected one command")),
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use stormglass_protocol::outcome::ErrorCode;

    use super::*;

    fn truncate() -> Working {
        Working::Truncate { keyspace: "users".to_string() }
    }

    fn proposal(command: Working) -> command::Proposal {
        command::Proposal { client: 1, sequence: 2, since: 3, at_micros: 4, command }
    }

    #[test]
    fn requests_have_their_released_encoding_in_both_directions() {
        let filled = |unread| Working::DiskFilled { node: NodeId(2), disk: 7, epoch: 9, unread };
        let families =
            |at_micros| Working::AlterFamilies { keyspace: "w".to_string(), families: BTreeMap::new(), at_micros };
        let change = command::Request::Change;
        for (request, golden) in [
            (command::Request::Status, r#""status""#),
            (
                command::Request::Rejoin { cluster: 87, mode: RejoinMode::Refuse },
                r#"{"found":{"cluster":87,"members":{},"replication":0,"partitions":0}}"#,
            ),
            (change(Working::GiveUpMoving), r#"{"change":"give_up_moving"}"#),
            (change(filled(Vec::new())), r#"{"change":{"disk_filled":{"node":"n2","disk":7,"epoch":9}}}"#),
            (change(families(None)), r#"{"change":{"alter_families":{"keyspace":"w","families":{}}}}"#),
            (
                change(families(Some(5))),
                r#"{"change":{"set":{"name":"/command","value":"{\"alter_families\":{\"keyspace\":\"w\",\"families\":{},\"at_micros\":5}}","expected":null}}}"#,
            ),
            (
                change(truncate()),
                r#"{"change":{"set":{"name":"/command","value":"{\"truncate\":{\"keyspace\":\"users\"}}","expected":null}}}"#,
            ),
        ] {
            assert_eq!(encode_request(request.clone()), golden);
            assert_eq!(decode_request(golden.as_bytes()).unwrap(), request);
        }
        assert_eq!(decode_request(&json(&Unreleased::Command(truncate()))).unwrap(), change(truncate()));
    }

    #[test]
    fn a_rejection_has_its_released_encoding_and_an_older_one_has_the_general_code() {
        let rejected = Response::Rejected(Error::not_applied(ErrorCode::NotFound, "why"));
        assert_eq!(encode_response(rejected.clone()), r#"{"refused":"why [not_found]"}"#);
        assert_eq!(decode_response(br#"{"refused":"why [not_found]"}"#).unwrap(), rejected);
        let older = Response::NotStarted(Error::not_applied(ErrorCode::Unavailable, "why"));
        assert_eq!(decode_response(br#"{"unable":"why"}"#).unwrap(), older);
    }

    #[test]
    fn a_forwarded_refusal_keeps_its_code() {
        for code in [ErrorCode::Overloaded, ErrorCode::Unavailable, ErrorCode::NoCluster] {
            let decoded = decode_response(&encode_response(Response::not_started(code, "why"))).unwrap();
            assert!(matches!(decoded, Response::NotStarted(error) if error.code == code), "{code}");
        }
    }

    #[test]
    fn an_entry_has_its_released_form_below_cluster_version_4() {
        let released = r#"{"client":1,"sequence":2,"since":3,"at_micros":4,"command":{"set":{"name":"/command","value":"{\"truncate\":{\"keyspace\":\"users\"}}","expected":null}}}"#;
        let native = r#"{"client":1,"sequence":2,"since":3,"at_micros":4,"change":{"truncate":{"keyspace":"users"}}}"#;
        for (version, golden) in [(3, released), (4, native)] {
            assert_eq!(encode_entry(proposal(truncate()), version).unwrap(), golden);
            assert_eq!(decode_entry(golden.as_bytes(), 4).unwrap(), proposal(truncate()));
        }
        assert!(serde_json::from_str::<Proposal>(native).is_err(), "an older build stops at it");
    }

    #[test]
    fn below_cluster_version_3_a_logged_extension_is_a_setting_with_an_invalid_name() {
        let entry = encode_entry(proposal(truncate()), 3).unwrap();
        assert_eq!(decode_entry(&entry, 3).unwrap(), proposal(truncate()));
        let older = decode_entry(&entry, 2).unwrap().command;
        assert_matches!(&older, Working::Set { name, value: Some(_), .. } if name == EXTENSION);
    }
}
