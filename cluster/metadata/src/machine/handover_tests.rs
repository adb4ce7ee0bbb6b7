//! The commands of cluster version 3, applied to the state machine:
//! the version gate, pending sources, accepted losses, replication changes and truncation.

use super::*;
use crate::{CLUSTER_VERSION, Command, Founding, Keyspace, Member, Proposal, SPEAK_VERSION};

struct Log {
    metadata: Metadata,
    index: u64,
}

impl Log {
    fn new(nodes: u16, replication: usize, speaks: u32) -> Self {
        let member =
            |node| (NodeId(node), Member { address: format!("h:{node}"), disk: 1, speaks, ..Member::default() });
        let founding = Founding {
            cluster: 7,
            members: (1..=nodes).map(member).collect(),
            replication,
            partitions: 8,
            follows_nodes: false,
        };
        Self { metadata: Metadata::found(&founding).unwrap(), index: 1 }
    }

    fn accepts(&mut self, command: Command) -> bool {
        self.index += 1;
        let proposal = Proposal { client: self.index, sequence: 1, since: 1, at_micros: 0, command };
        let before = self.placement();
        let version = self.metadata.version();
        let logged = Proposal::decode(&proposal.encode(), version).unwrap();
        let is_done = self.metadata.apply_entry(self.index, &logged).is_ok();
        assert_eq!(Metadata::decode(&self.metadata.encode()).unwrap().placement().unwrap(), self.placement());
        assert!(self.placement() == before || self.placement().epoch() > before.epoch(), "an epoch has one placement");
        is_done
    }

    #[track_caller]
    fn apply(&mut self, command: Command) {
        assert!(self.accepts(command));
    }

    fn placement(&self) -> Placement {
        self.metadata.placement().unwrap()
    }

    /// Runs all steps, in which receivers cannot read the node `down`.
    fn settle(&mut self, down: u16) {
        while let Some(step) = self.metadata.next_step() {
            self.apply(step);
            let groups = self.metadata.groups();
            let source = NodeId(down);
            let epoch = self.placement().epoch();
            let held = |(factor, group): (&Factor, &KeyspaceGroup)| SetSources {
                factor: *factor,
                source,
                partitions: group.placement.held_by(source).collect(),
            };
            for node in groups.values().flat_map(|group| group.placement.arriving()).collect::<BTreeSet<_>>() {
                self.apply(Command::PartitionsFilled {
                    node,
                    disk: 1,
                    epoch,
                    unread: groups.iter().map(held).collect(),
                });
            }
        }
    }

    fn create(&mut self, replication: usize) -> bool {
        let keyspace = Keyspace { replication, ..Keyspace::default() };
        self.accepts(Command::CreateKeyspace { name: "users".to_string(), keyspace })
    }

    fn users(&self) -> Keyspace {
        self.metadata.existing("users").unwrap()
    }
}

#[test]
fn version_4_waits_for_every_member_keeps_the_hand_over_and_then_refuses_older_builds() {
    let started = |node, starts, speaks| Command::DiskStarted { node: NodeId(node), disk: 1, starts, by: 1, speaks };
    for (speaks, version) in [(4, 2), (5, 3)] {
        let mut log = Log::new(3, 3, speaks);
        assert_eq!(log.metadata.version(), version);
        if version == 3 {
            log.apply(set_replication("", 2));
            log.settle(0);
        }
        for node in 1..=3 {
            assert!(!log.accepts(Command::Rules { version: 4 }));
            log.apply(started(node, 2, 6));
        }
        let before = log.metadata.handover().unwrap_or_default();
        assert!(!log.accepts(Command::Rules { version: 5 }));
        log.apply(Command::Rules { version: 4 });
        assert_eq!(log.metadata.handover(), Some(before.at_version(4)));
        assert!(!log.metadata.admits_build(5) && !log.accepts(Command::Rules { version: 3 }));
    }
}

#[test]
fn version_5_waits_for_every_member_and_then_refuses_older_builds() {
    assert_eq!(Log::new(3, 3, 7).metadata.version(), 5);
    let mut log = Log::new(3, 3, 6);
    assert_eq!(log.metadata.version(), 4);
    for node in [1, 2, 3].map(NodeId) {
        assert!(!log.accepts(Command::Rules { version: 5 }));
        log.apply(Command::DiskStarted { node, disk: 1, starts: 2, by: 1, speaks: 7 });
    }
    assert!(log.metadata.admits_build(6));
    assert!(!log.accepts(Command::Rules { version: 6 }));
    log.apply(Command::Rules { version: 5 });
    assert!(log.metadata.version() == 5 && !log.metadata.admits_build(6));
}

#[test]
fn an_offline_upgrade_ignores_the_recorded_builds_and_begins_an_epoch() {
    for speaks in [1, 5, 6] {
        let mut log = Log::new(3, 3, speaks);
        let epoch = log.placement().epoch();
        log.apply(Command::UpgradeOffline);
        assert_eq!((log.metadata.version(), log.placement().epoch()), (5, epoch + 1));
        assert!(!log.metadata.admits_build(6) && !log.accepts(Command::UpgradeOffline));
    }
}

#[test]
fn the_version_rises_only_when_every_member_supports_it() {
    let mut log = Log::new(2, 1, 4);
    for node in [1, 2].map(NodeId) {
        assert!(!log.accepts(Command::Rules { version: 3 }));
        log.apply(Command::DiskStarted { node, disk: 1, starts: 2, by: 1, speaks: SPEAK_VERSION });
    }
    assert!(log.placement().handover().is_none());
    log.apply(Command::Rules { version: 3 });
    log.apply(set_replication("", 2));
    assert!(!log.accepts(Command::ReplaceDisk { node: NodeId(1), disk: 2, instead_of: 1, speaks: 4 }));
}

#[test]
fn a_step_fences_only_the_partitions_whose_replicas_change_in_some_keyspace() {
    let mut log = Log::new(5, 1, SPEAK_VERSION);
    assert!(log.create(3));
    log.apply(Command::DrainNode { node: NodeId(1) });
    let before = log.placement();
    log.apply(log.metadata.next_step().unwrap());
    let during = log.placement();
    let users = during.of_keyspace(log.users().id, 3).unwrap();
    let moves = |partition: &PartitionId| {
        [&during, &users].iter().any(|keyspace| keyspace.concerned(*partition).len() > keyspace.replication())
    };
    let (moved, others): (Vec<_>, Vec<_>) = during.all().partition(moves);
    assert!(moved.len() > 1 && !others.is_empty());
    log.apply(Command::GiveUpMoving);
    for placement in [during.clone(), log.placement()] {
        assert!(moved.iter().all(|partition| placement.ballot_epoch(*partition) == placement.epoch()));
        assert!(others.iter().all(|partition| placement.ballot_epoch(*partition) == before.ballot_epoch(*partition)));
        assert_eq!(placement.cluster_wide_epoch(), before.cluster_wide_epoch());
    }
}

#[test]
fn a_node_drained_while_down_stays_pending_across_moves_until_it_is_read() {
    let mut log = Log::new(5, 3, SPEAK_VERSION);
    let source = NodeId(1);
    let held: BTreeSet<PartitionId> = log.placement().held_by(source).collect();
    for node in [1, 2].map(NodeId) {
        log.apply(Command::DrainNode { node });
        log.settle(1);
        assert!(held.iter().all(|partition| log.placement().is_retained_by(*partition, source)));
    }
    let read = vec![SetSources { factor: Factor::stable(3), source, partitions: log.placement().all().collect() }];
    assert!(!log.accepts(Command::CaughtUp { node: NodeId(3), epoch: 1, read: read.clone() }));
    for node in [3, 4, 5].map(NodeId) {
        log.apply(Command::CaughtUp { node, epoch: log.placement().epoch(), read: read.clone() });
    }
    assert!(log.placement().pending_sources().is_empty());
}

#[test]
fn the_replicas_that_stay_in_a_data_centre_read_the_set_when_it_loses_one_of_three() {
    let zones = (1..).map(NodeId).zip(["eu/a", "eu/b", "eu/c", "us/a", "us/b", "us/c"].map(String::from)).collect();
    let placement = Placement::new(1, &[1, 2, 3, 4, 5, 6].map(NodeId), 5, 8).unwrap().in_zones(zones).unwrap();
    let leaves = placement.all().filter(|partition| placement.owners()[usize::from(partition.0)] == NodeId(1));
    let moving = leaves.map(|partition| (partition, NodeId(4))).collect();
    let partition =
        placement.all().find(|partition| placement.replicas(*partition).iter().filter(|node| node.0 <= 3).count() == 3);
    for handover in [None, Some(Handover::default())] {
        let is_upgraded = handover.is_some();
        let arrangement =
            crate::ring::Arrangement { moving: BTreeMap::clone(&moving), handover, ..placement.arrangement() };
        let moved = placement.clone().arranged(arrangement).unwrap();
        assert_eq!(moved.arrives(partition.unwrap(), NodeId(2)), is_upgraded);
    }
}

#[test]
fn removing_a_pending_source_gives_it_up() {
    let mut log = Log::new(4, 3, SPEAK_VERSION);
    let node = NodeId(1);
    log.apply(Command::DrainNode { node });
    log.settle(1);
    assert!(log.placement().pending_sources().contains_key(&node));
    log.apply(set_replication("", 1));
    assert_eq!(log.metadata.next_step(), None, "the factor cannot shrink yet");
    log.apply(Command::RemoveNode { node });
    assert!(log.metadata.next_step().is_some());
    let handover = log.metadata.handover().unwrap();
    assert!(handover.backlogs().is_empty() && handover.factors.is_empty());
    assert!(handover.abandoned.is_empty() && handover.given_up.is_empty());
    assert_eq!(log.placement().cluster_wide_epoch(), log.placement().epoch());
}

#[test]
fn an_accepted_loss_does_not_skip_the_rebuild_and_ends_with_it() {
    let mut log = Log::new(3, 3, SPEAK_VERSION);
    let node = NodeId(1);
    log.apply(Command::ReplaceDisk { node, disk: 2, instead_of: 1, speaks: SPEAK_VERSION });
    log.apply(Command::AcceptLoss { node });
    assert!(log.placement().is_filling(node, 2) && log.metadata.handover().unwrap().abandoned.contains(&node));
    log.apply(Command::DiskFilled { node, disk: 2, epoch: log.placement().epoch(), unread: Vec::new() });
    let mut expected = Handover::default().at_version(CLUSTER_VERSION);
    expected.given_up.insert(node, 2);
    assert_eq!(log.metadata.handover(), Some(expected));
}

#[test]
fn one_node_grows_to_three_replicas_and_shrinks_again() {
    let mut log = Log::new(1, 1, SPEAK_VERSION);
    assert!(log.create(1) && !log.accepts(set_replication("", 3)));
    for node in [2, 3].map(NodeId) {
        log.apply(Command::AddNode { node, address: format!("h:{}", node.0) });
        log.apply(Command::KnowDisk { node, disk: 1, instead_of: 0, speaks: SPEAK_VERSION });
    }
    for (default, users) in [(3, 2), (1, 3), (3, 1)] {
        log.apply(set_replication("", default));
        log.apply(set_replication("users", users));
        assert!(!log.accepts(Command::DrainNode { node: NodeId(3) }));
        log.settle(0);
        assert_eq!((log.placement().replication(), log.users().replication), (default, users));
        assert!(log.metadata.replication_changes().is_empty() && !log.placement().is_moving());
    }
}

#[test]
fn the_first_transaction_need_not_wait_until_a_new_member_owns_partitions() {
    let mut log = Log::new(2, 2, SPEAK_VERSION);
    let node = NodeId(3);
    log.apply(Command::AddNode { node, address: "h:3".to_string() });
    log.apply(Command::KnowDisk { node, disk: 1, instead_of: 0, speaks: SPEAK_VERSION });
    log.apply(Command::Balance(crate::Balance { evenly: true, ..crate::Balance::default() }));
    log.apply(log.metadata.next_step().unwrap());
    let records = |log: &Log| log.metadata.keyspaces().get(crate::TRANSACTIONS).unwrap().replication;
    log.apply(Command::EnableTransactions);
    assert_eq!(records(&log), 2);
    log.apply(Command::GiveUpMoving);
    log.settle(0);
    assert_eq!(records(&log), 3);
}

#[test]
fn a_resize_is_cancelled_by_another_target_or_by_a_drop() {
    let mut log = Log::new(3, 3, SPEAK_VERSION);
    assert!(log.create(1));
    for cancel in [set_replication("users", 1), Command::DropKeyspace { name: "users".to_string() }] {
        log.apply(set_replication("users", 3));
        log.apply(log.metadata.next_step().unwrap());
        assert!(log.placement().is_moving());
        log.apply(cancel);
        assert!(!log.placement().is_moving() && log.metadata.next_step().is_none());
    }
}

#[test]
fn a_truncated_keyspace_gets_its_factor_at_once_and_leaves_the_resize_of_others_alone() {
    let mut log = Log::new(3, 1, SPEAK_VERSION);
    assert!(log.create(1));
    ["", "users"].into_iter().for_each(|name| log.apply(set_replication(name, 3)));
    for _ in 0..2 {
        log.apply(log.metadata.next_step().unwrap_or(set_replication("", 3)));
        log.apply(Command::Truncate { keyspace: "users".to_string() });
    }
    assert!(log.users().replication == 3 && log.placement().is_moving());
}

#[test]
fn truncation_and_a_reused_name_never_reuse_an_id() {
    let mut log = Log::new(1, 1, SPEAK_VERSION);
    assert!(log.create(1));
    log.apply(Command::Truncate { keyspace: "users".to_string() });
    log.apply(Command::DropKeyspace { name: "users".to_string() });
    assert!(!log.create(1) && !log.accepts(Command::ReleaseName { keyspace: "users".to_string(), id: 2 }));
    log.apply(Command::ReleaseName { keyspace: "users".to_string(), id: 3 });
    assert!(log.create(1));
    assert_eq!((log.users().id, log.metadata.keyspaces().removed().collect::<Vec<_>>()), (4, vec![2, 3]));
}

#[test]
fn a_registered_model_stays_with_its_keyspace_until_the_drop() {
    let create = || {
        let keyspace = Keyspace { replication: 1, ..Keyspace::default() };
        Command::CreateKeyspaceOfModel { name: "k".to_string(), keyspace, model: "counter".to_string() }
    };
    let mut log = Log::new(1, 1, SPEAK_VERSION);
    for command in [create(), Command::Truncate { keyspace: "k".to_string() }] {
        log.apply(command);
        let keyspaces = log.metadata.keyspaces();
        assert_eq!(keyspaces.model("k"), Some("counter"));
        assert!(crate::ring::has_partitioner(keyspaces.get("k").unwrap().id), "nodes must wait for the definition");
    }
    log.apply(Command::DropKeyspace { name: "k".to_string() });
    assert_eq!(log.metadata.keyspaces().model("k"), None);
}

#[test]
fn a_stale_copy_of_a_disk_is_rejected_while_its_replacement_is_rebuilt() {
    let node = NodeId(2);
    let speaks = SPEAK_VERSION;
    let start = |disk, starts, by| Command::DiskStarted { node, disk, starts, by, speaks };
    for last in [2, 3] {
        let mut log = Log::new(3, 3, speaks);
        log.apply(start(1, 5, 10));
        for disk in 2..=last {
            log.apply(Command::ReplaceDisk { node, disk, instead_of: disk - 1, speaks });
            log.apply(start(disk, 1, 11));
            log.apply(start(disk, 2, 12));
        }
        log.apply(Command::ReplaceDisk { node, disk: 1, instead_of: last, speaks });
        assert!(!log.accepts(start(1, 5, 13)));
        assert!(log.accepts(start(1, 6, 14)), "the disk itself may return");
    }
}

#[test]
fn below_version_3_an_incarnation_is_recorded_as_older_builds_do() {
    let mut log = Log::new(3, 3, 4);
    let node = NodeId(2);
    let speaks = 4;
    log.apply(Command::DiskStarted { node, disk: 1, starts: 5, by: 10, speaks });
    log.apply(Command::ReplaceDisk { node, disk: 2, instead_of: 1, speaks });
    log.apply(Command::DiskStarted { node, disk: 2, starts: 1, by: 11, speaks });
    let recorded = log.metadata.table.get::<serde_json::Value>("start/n2");
    assert_eq!(recorded, Some(serde_json::json!({ "disk": 2, "starts": 1, "by": 11 })));
}

fn set_replication(keyspace: &str, replication: usize) -> Command {
    Command::SetReplication { keyspace: keyspace.to_string(), replication }
}
