//! Tests of the metadata state machine: preconditions, retries, snapshots and recovery.

use super::*;
use crate::machine::disks::RestoredDisk;
use crate::machine::records::{Conflict, ExpectedSetting, Keyspace};

/// The hash of a table that was made by version e59ae59.
const FROM_E59AE59: u64 = 9_032_469_662_893_172_064;

fn founding(nodes: u16) -> Founding {
    let member = |number: u16| {
        let address = format!("10.0.0.{number}:7101");
        (NodeId(number), Member { address, disk: u64::from(number), speaks: 1, ..Member::default() })
    };
    Founding {
        cluster: 7,
        members: (1..=nodes).map(member).collect(),
        replication: 3,
        partitions: 16,
        follows_nodes: false,
    }
}

/// Metadata and its last log index.
struct Tried {
    metadata: Metadata,
    index: u64,
}

impl Tried {
    fn new() -> Self {
        Self { metadata: Metadata::found(&founding(3)).unwrap(), index: 1 }
    }

    fn apply(&mut self, command: Command) -> Result<u64, Rejection> {
        self.index += 1;
        let proposal = Proposal { client: self.index, sequence: 1, since: 1, at_micros: 0, command };
        self.metadata.apply_entry(self.index, &proposal)
    }

    fn documents(&self) -> Vec<(String, Bytes)> {
        let all = self.metadata.documents("", "").filter(|(name, _)| !name.starts_with("client/"));
        all.map(|(name, document)| (name.to_string(), document.clone())).collect()
    }

    fn is_refused(&mut self, command: Command, expected: &str) {
        let before = self.documents();
        let Err(Rejection::Refused(error)) = self.apply(command.clone()) else {
            panic!("{command:?} was not rejected")
        };
        let refused = error.code.attach(&error.message);
        assert!(refused.contains(expected), "{command:?}: {refused}");
        assert_eq!(self.documents(), before, "{command:?} was rejected but changed the metadata");
    }
}

fn add(node: u16, address: &str) -> Command {
    Command::AddNode { node: NodeId(node), address: address.to_string() }
}

fn place(after_epoch: u64, nodes: &[u16], replication: usize) -> Command {
    Command::Place { after_epoch, nodes: nodes.iter().copied().map(NodeId).collect(), replication }
}

fn keyspace(replication: usize, conflict: Conflict, write: &str) -> Keyspace {
    Keyspace { id: 0, replication, conflict, write: write.to_string(), ..Keyspace::default() }
}

fn create(name: &str, keyspace: Keyspace) -> Command {
    Command::CreateKeyspace { name: name.to_string(), keyspace }
}

fn alter(name: &str, keyspace: Keyspace) -> Command {
    Command::AlterKeyspace { name: name.to_string(), keyspace }
}

fn drop(name: &str) -> Command {
    Command::DropKeyspace { name: name.to_string() }
}

fn set(name: &str, value: Option<&str>, expected: Option<ExpectedSetting>) -> Command {
    Command::Set { name: name.to_string(), value: value.map(ToString::to_string), expected }
}

#[test]
fn an_invalid_command_is_rejected_with_its_reason_and_changes_nothing() {
    let mut tried = Tried::new();
    tried.apply(create("users", keyspace(3, Conflict::Lww, "quorum"))).unwrap();
    tried.apply(add(4, "10.0.0.4:7101")).unwrap();
    tried.is_refused(add(2, "10.0.0.9:7101"), "n2 is already a member, at 10.0.0.2:7101");
    tried.is_refused(add(9, "10.0.0.2:7101"), "is already used by n2");
    tried.is_refused(add(9, "nowhere"), "expected host:port");
    tried.is_refused(Command::RemoveNode { node: NodeId(9) }, "n9 is not a member");
    tried.is_refused(Command::RemoveNode { node: NodeId(2) }, "n2 holds 16 partitions");
    tried.is_refused(Command::DrainNode { node: NodeId(9) }, "n9 is not a member");
    tried.is_refused(place(3, &[1, 2, 3], 3), "for epoch 3, but the cluster is at epoch 1");
    tried.is_refused(place(1, &[1, 2, 9], 3), "n9 is not a member");
    tried.is_refused(place(1, &[1, 2], 3), "replication factor 3 exceeds the cluster's 2");
    tried.is_refused(place(1, &[1, 2, 3, 4], 3), "would move to n4");
    tried.is_refused(create("users", keyspace(3, Conflict::Lww, "one")), "keyspace `users` already exists");
    tried
        .is_refused(create("more", keyspace(5, Conflict::Lww, "one")), "invalid replication factor 5: expected 1 to 3");
    tried.is_refused(create("more", keyspace(3, Conflict::Lww, "4")), "invalid consistency level `4`");
    tried.is_refused(
        create("more", keyspace(3, Conflict::Siblings, "one")),
        "n1 supports only version 1; upgrade it first",
    );
    tried.is_refused(
        create("more", keyspace(3, Conflict::Linearizable, "one")),
        "protocol version 3 on every node, but n1 supports only version 1",
    );
    tried.is_refused(create("a/b", keyspace(3, Conflict::Lww, "one")), "without a slash");
    tried.is_refused(drop("more"), "keyspace `more` does not exist");
    tried.is_refused(alter("more", keyspace(3, Conflict::Lww, "one")), "keyspace `more` does not exist");
    tried.is_refused(alter("users", keyspace(2, Conflict::Lww, "one")), "of keyspace `users` from 3 to 2");
    tried.is_refused(
        alter("users", keyspace(3, Conflict::Linearizable, "one")),
        "conflict mode of keyspace `users` cannot be changed",
    );
    tried.is_refused(place(1, &[1, 2, 3], 2), "replication factor from 3 to 2");
    tried
        .is_refused(Command::OpenGate { name: "siblings".to_string() }, "n1 supports only version 1; upgrade it first");
    tried.is_refused(
        Command::OpenGate { name: "teleport".to_string() },
        "this build supports siblings, linearizable, documents, wide",
    );
    tried.is_refused(
        set("x", Some("1"), Some(ExpectedSetting::Value("0".to_string()))),
        "`x` is not set; expected the value `0`",
    );
    tried.is_refused(set("", Some("1"), None), "invalid name: expected 1 to 255 bytes");
}

#[test]
fn neither_the_number_nor_the_name_of_a_keyspace_is_given_twice() {
    let mut tried = Tried::new();
    let settings = keyspace(3, Conflict::Lww, "quorum");
    tried.apply(create("one", settings.clone())).unwrap();
    tried.apply(create("two", settings.clone())).unwrap();
    tried.apply(alter("two", Keyspace { id: 7, write: "all".to_string(), ..settings.clone() })).unwrap();
    tried.apply(drop("two")).unwrap();
    tried.is_refused(create("two", settings.clone()), "choose another name");
    tried.apply(create("three", settings)).unwrap();
    let keyspaces = tried.metadata.keyspaces();
    let id = |name| keyspaces.get(name).map(|keyspace| keyspace.id);
    assert_eq!((id("one"), id("two"), id("three")), (Some(2), None, Some(4)));
    assert_eq!(keyspaces.removed().collect::<Vec<_>>(), [3]);
    let whole = Metadata::decode(&tried.metadata.encode()).unwrap();
    assert_eq!(whole.keyspaces(), keyspaces);
}

#[test]
fn a_keyspace_with_more_replicas_keeps_its_nodes() {
    let mut tried = Tried { metadata: Metadata::found(&Founding { replication: 1, ..founding(3) }).unwrap(), index: 1 };
    tried.apply(create("users", keyspace(3, Conflict::Lww, "quorum"))).unwrap();
    tried.is_refused(place(1, &[1, 2], 1), "stormglass cluster rebalance");
    tried.is_refused(Command::DrainNode { node: NodeId(1) }, "2 nodes for replication factor 3");
    tried.is_refused(Command::RemoveNode { node: NodeId(1) }, "n1 holds 16 partitions");
}

#[test]
fn a_node_that_holds_nothing_may_come_and_go() {
    let mut tried = Tried::new();
    tried.apply(add(4, "10.0.0.4:7101")).unwrap();
    let disk = |disk, instead_of| Command::KnowDisk { node: NodeId(4), disk, instead_of, speaks: 1 };
    tried.apply(disk(40, 0)).unwrap();
    tried.is_refused(disk(41, 0), "the disk id of n4 does not match");
    tried.apply(disk(41, 40)).unwrap();
    assert_eq!(tried.metadata.members()[&NodeId(4)].disk, 41);
    tried.apply(Command::DrainNode { node: NodeId(4) }).unwrap();
    tried.is_refused(Command::DrainNode { node: NodeId(4) }, "n4 is already draining");
    tried.is_refused(Command::DrainNode { node: NodeId(1) }, "would leave 2 nodes for replication factor 3");
    let started = || Command::DiskStarted { node: NodeId(4), disk: 41, starts: 1, by: 7, speaks: 2 };
    tried.apply(started()).unwrap();
    tried.apply(Command::RemoveNode { node: NodeId(4) }).unwrap();
    assert_eq!(tried.metadata.members().len(), 3);
    tried.apply(add(4, "10.0.0.4:7101")).unwrap();
    tried.apply(disk(41, 0)).unwrap();
    tried.apply(Command::DiskStarted { node: NodeId(4), disk: 41, starts: 1, by: 8, speaks: 0 }).unwrap();
}

#[test]
fn a_node_is_known_at_one_address_and_moves_from_the_one_that_it_had() {
    let mut tried = Tried::new();
    let before = tried.metadata.members()[&NodeId(1)].address.clone();
    let other = tried.metadata.members()[&NodeId(2)].address.clone();
    let moves = |address: &str, instead_of: &str| Command::MoveNode {
        node: NodeId(1),
        address: address.to_string(),
        instead_of: instead_of.to_string(),
    };
    tried.is_refused(moves("h:1", ""), "the address of n1 does not match");
    tried.is_refused(moves("h", &before), "invalid address `h`");
    tried.is_refused(moves(&other, &before), "is already used by n2");
    tried.apply(moves("h:1", &before)).unwrap();
    assert_eq!(tried.metadata.members()[&NodeId(1)].address, "h:1");
}

#[test]
fn a_retried_command_is_applied_once_and_gets_the_same_result() {
    let mut tried = Tried::new();
    let proposal = |sequence, value: &str| {
        let command = set("x", Some(value), None);
        Proposal { client: 5, sequence, since: 1, at_micros: 0, command }
    };
    assert_eq!(tried.metadata.apply_entry(10, &proposal(1, "one")), Ok(10));
    let after = tried.documents();
    assert_eq!(tried.metadata.apply_entry(11, &proposal(1, "one")), Ok(10), "a retry gets the same result");
    assert_eq!(tried.documents(), after);
    assert_eq!(tried.metadata.apply_entry(12, &proposal(2, "two")), Ok(12));
    let late = tried.metadata.apply_entry(13, &proposal(1, "one"));
    assert!(late.is_err(), "a delayed request must not undo a newer one");
    assert!(
        tried
            .documents()
            .iter()
            .any(|(name, document)| name == "setting/x" && document.starts_with(b"{\"value\":\"two"))
    );
}

#[test]
fn a_retry_whose_result_expired_is_not_applied_again() {
    let mut tried = Tried::new();
    let proposal =
        |client, since| Proposal { client, sequence: 1, since, at_micros: 0, command: set("x", Some("1"), None) };
    tried.metadata.apply_entry(2, &proposal(5, 1)).unwrap();
    let far = REMEMBERED_ENTRIES + 16 * SWEEP_ENTRIES.usual();
    tried.metadata.sweep(far);
    assert!(!tried.metadata.documents("client/", "").any(|_| true));
    assert_eq!(tried.metadata.apply_entry(far + 1, &proposal(5, 1)), Err(Rejection::Forgotten));
    assert_eq!(tried.metadata.apply_entry(far + 2, &proposal(6, far)), Ok(far + 2));
}

#[test]
fn metadata_round_trips_through_a_snapshot_and_tracks_its_changes() {
    let mut tried = Tried::new();
    tried.metadata.take_changed();
    tried.apply(create("users", keyspace(3, Conflict::Lww, "quorum"))).unwrap();
    tried.apply(place(1, &[3, 2, 1], 3)).unwrap();
    assert_eq!(tried.metadata.placement().unwrap().epoch(), 2);
    let whole = Metadata::decode(&tried.metadata.encode()).unwrap();
    assert_eq!(whole.hash(), tried.metadata.hash());
    let mut other = Metadata::found(&founding(3)).unwrap();
    other.replace(&tried.metadata.encode()).unwrap();
    assert_eq!(other.hash(), whole.hash());
    let changed = tried.metadata.take_changed();
    let names: Vec<&str> =
        changed.iter().map(|(name, _)| name.as_str()).filter(|name| !name.starts_with("c")).collect();
    assert_eq!(names, ["keyspace/users", "placement"], "only changed records are written");
}

#[test]
fn metadata_with_something_unknown_is_refused() {
    let documents = |name: &str, document: &'static str| {
        Metadata::from_documents(vec![(name.to_string(), Bytes::from_static(document.as_bytes()))])
    };
    assert!(documents("setting/x", r#"{"value":"1","index":4}"#).is_ok());
    for (name, document) in [
        ("setting/x", r#"{"value":1}"#),
        ("wonder/x", "{}"),
        ("placement", r#"{"epoch":1,"replication":3,"partitions":5,"nodes":["n1"]}"#),
        ("member/n1", "["),
    ] {
        let error = documents(name, document).expect_err("the record is invalid");
        assert_eq!(error.name, name);
    }
}

#[test]
fn disk_replacement_follows_the_replica_set_rules() {
    let mut tried = Tried::new();
    let replace = |disk, instead_of| Command::ReplaceDisk { node: NodeId(1), disk, instead_of, speaks: 1 };
    let filled = |disk, epoch| Command::DiskFilled { node: NodeId(1), disk, epoch, unread: Vec::new() };
    let configurations = |tried: &Tried| {
        let placement = tried.metadata.placement().unwrap();
        placement.all().map(|partition| placement.configuration(partition)).collect::<Vec<_>>()
    };
    let founded = configurations(&tried);
    tried.is_refused(replace(11, 5), "the disk id of n1 does not match");
    tried.is_refused(Command::AcceptLoss { node: NodeId(1) }, "is not being rebuilt");
    tried.apply(replace(11, 1)).unwrap();
    for (before, now) in founded.iter().zip(configurations(&tried)) {
        assert_eq!((now.epoch(), now.filling().count()), (before.epoch() + 1, 1));
        assert!(now.completed(|_| false).is_none());
    }
    tried.is_refused(filled(12, 2), "the disk id of n1 does not match");
    tried.is_refused(filled(11, 1), "for epoch 1, but the cluster is at epoch 2");

    // The old disk returns before the rebuild finishes, and serves as before.
    tried.apply(replace(1, 11)).unwrap();
    assert!(configurations(&tried).iter().all(|now| !now.is_changing() && now.epoch() == 3));

    // The new disk is lost during its rebuild. Reads still depend on the original.
    tried.apply(replace(12, 1)).unwrap();
    tried.apply(replace(13, 12)).unwrap();
    let changing = configurations(&tried);
    tried.apply(filled(13, 5)).unwrap();
    for (before, now) in changing.iter().zip(configurations(&tried)) {
        assert_eq!(before.completed(|_| true), Some(now), "the replica set rules give the same result");
    }
    tried.apply(replace(14, 13)).unwrap();
    tried.apply(Command::AcceptLoss { node: NodeId(1) }).unwrap();
    assert!(configurations(&tried).iter().all(|now| !now.is_changing() && now.epoch() == 8));
    let whole = Metadata::decode(&tried.metadata.encode()).unwrap();
    assert_eq!(whole.placement(), tried.metadata.placement());
}

#[test]
fn results_are_stored_as_text_until_cluster_version_2() {
    let mut tried = Tried::new();
    tried.metadata.table.remove("rules");
    let refused =
        |tried: &mut Tried| format!("{:?}", tried.apply(Command::RemoveNode { node: NodeId(9) }).unwrap_err());
    let commands = |tried: &mut Tried| {
        tried.apply(add(4, "10.0.0.4:7101")).unwrap();
        tried.apply(Command::KnowDisk { node: NodeId(4), disk: 40, instead_of: 0, speaks: 1 }).unwrap();
        tried.apply(create("users", keyspace(3, Conflict::Lww, "quorum"))).unwrap();
        tried.apply(set("x", Some(&"1".repeat(60)), None)).unwrap();
        tried.apply(Command::DrainNode { node: NodeId(4) }).unwrap();
        tried.apply(Command::RemoveNode { node: NodeId(4) }).unwrap();
        refused(tried)
    };
    let before = commands(&mut tried);
    assert_eq!(tried.metadata.hash(), FROM_E59AE59, "the table differs from that of e59ae59 after the same entries");
    tried.is_refused(Command::Rules { version: 3 }, "from 1 to 3");
    tried.apply(Command::Rules { version: 2 }).unwrap();
    assert_eq!(refused(&mut tried), before, "the client gets the same message");
    let last = tried.metadata.documents("client/", "").last().unwrap().1.clone();
    assert!(last.ends_with(br#""refused":{"code":"no_such_node","of":"n9"}}"#), "{last:?}");
    let whole = Metadata::decode(&tried.metadata.encode()).unwrap();
    assert_eq!(whole.hash(), tried.metadata.hash());
}

#[test]
fn recovery_from_one_node_reuses_no_keyspace_id_or_epoch() {
    let mut tried = Tried::new();
    tried.apply(create("known", keyspace(3, Conflict::Lww, "quorum"))).unwrap();
    let mut before = Tried { metadata: tried.metadata.clone(), index: tried.index };
    before.apply(create("unheard-of", keyspace(3, Conflict::Lww, "quorum"))).unwrap();
    before.apply(Command::ReplaceDisk { node: NodeId(1), disk: 11, instead_of: 1, speaks: 1 }).unwrap();
    tried.metadata.follow(8, Default::default());
    let epoch = |metadata: &Metadata| metadata.plan().unwrap().epoch;
    assert!(epoch(&tried.metadata) > epoch(&before.metadata), "rows of the lost epoch may exist");
    tried.apply(create("new", keyspace(3, Conflict::Lww, "quorum"))).unwrap();
    let number = |metadata: &Metadata, name| metadata.keyspaces().get(name).unwrap().id;
    assert!(number(&tried.metadata, "new") > number(&before.metadata, "unheard-of"));
    assert_eq!((tried.metadata.cluster(), tried.metadata.follows()), (8, 7));
}

#[test]
fn restored_disks_serve_unless_they_were_being_filled_when_they_were_backed_up() {
    let mut metadata = Tried::new().metadata;
    let disk = |disk, is_filled| RestoredDisk { disk, speaks: 1, is_filled };
    metadata.know_restored(&[(NodeId(1), disk(11, true)), (NodeId(2), disk(12, false))].into());
    metadata.follow(8, Default::default());
    let placement = metadata.placement().unwrap();
    let members = metadata.members();
    assert!(!placement.is_filling(NodeId(1), 11) && placement.is_filling(NodeId(2), 12));
    assert_eq!([1, 2, 3].map(|node| members[&NodeId(node)].disk), [11, 12, 3]);
    assert!(placement.epoch() > 1);
}
