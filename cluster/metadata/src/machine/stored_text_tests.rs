//! Pins the stored text of every variant to that of release 161a69c. If a test here fails, fix the code and not the expected text.

use std::collections::BTreeSet;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_world::NodeId;

use super::*;
use crate::machine::outcome::Reason;
use crate::ring::PartitionId;

fn other_setting(found: Option<&str>, expected: ExpectedSetting) -> Refused {
    let found = found.map(|value| Setting { value: value.into(), index: 4 });
    Refused::OtherSetting { name: "x".into(), found, expected: expected_setting(&expected) }
}

fn balance(is_paused: bool, evenly: bool) -> Done {
    Done::Balance(Balance { is_paused, evenly })
}

/// Serde lists the variants of an enum when it rejects an unknown one.
fn assert_covers_every_variant<T: Serialize + DeserializeOwned>(cases: &[(T, &str)]) {
    let error = serde_json::from_str::<T>(r#"{"code":"?"}"#).err().unwrap().to_string();
    let all: BTreeSet<String> = error.split('`').skip(3).step_by(2).map(String::from).collect();
    let code = |(case, _): &(T, &str)| serde_json::to_value(case).unwrap()["code"].as_str().unwrap().to_string();
    assert_eq!(cases.iter().map(code).collect::<BTreeSet<_>>(), all);
}

fn rejections() -> Vec<(Refused, &'static str)> {
    vec![
        (Refused::NoClockOrder, "the keyspace cannot order its writes by clocks"),
        (Refused::Protected("a".into()), "table `a` has deletion protection"),
        (Refused::NoSuchNode(NodeId(1)), "n1 is not a member: see `stormglass cluster status`"),
        (Refused::NodeExists(NodeId(1), "b".into()), "n1 is a member already, at b"),
        (Refused::AddressTaken(NodeId(1), "b".into()), "b is the address of n1: every node needs its own"),
        (Refused::BadAddress("a".into()), "`a` is no address: write host:port"),
        (
            Refused::OtherAddress(NodeId(1)),
            "n1 is at another address than it was said to be: look again at `stormglass cluster status`",
        ),
        (
            Refused::HoldsPartitions(NodeId(1), 3),
            "n1 holds 3 partitions: move them away first, with `stormglass cluster drain n1`",
        ),
        (Refused::OldCopy(NodeId(1)), "the disk of n1 is a copy: it was started as often before"),
        (
            Refused::BadZone("a".into()),
            "`a` is no zone: write eu/a for the zone a of the data centre eu, or one name for both",
        ),
        (
            Refused::ZoneIsFixed(NodeId(1), 3),
            "n1 holds 3 partitions, and its zone decides where they are: empty it with \
                 `stormglass cluster drain n1`, then say its zone, then keep it with `stormglass \
                 cluster drain n1 --abort`",
        ),
        (Refused::StaysAnyway(NodeId(1)), "n1 is not leaving"),
        (Refused::DrainsAlready(NodeId(1)), "n1 is leaving already"),
        (
            Refused::TooFewLeft { node: NodeId(1), left: 3, replication: 4 },
            "without n1 there would be 3 nodes for 4 replicas: add a node first",
        ),
        (
            Refused::BadWeight(2),
            "2% of a usual share: 1 to 1000 is possible, and `stormglass cluster drain` empties a node",
        ),
        (
            Refused::OtherDisk(NodeId(1)),
            "n1 has another disk than it was said to have: look again at `stormglass cluster status`",
        ),
        (Refused::NotFilling(NodeId(1)), "the disk of n1 is not being filled: see `stormglass cluster status`"),
        (Refused::StalePlan { plan: 2, epoch: 3 }, "the plan was made for epoch 2, the cluster is in 3: make it anew"),
        (
            Refused::WouldMove { partition: PartitionId(7), to: NodeId(2) },
            "partition 7 would move to n2, which does not have its data: use `stormglass cluster \
                 rebalance`",
        ),
        (Refused::MovesAlready, "partitions are on their way already: see `stormglass cluster status`"),
        (Refused::NothingMoves, "nothing is on its way"),
        (Refused::KeyspaceExists("a".into()), "there is a keyspace `a` already"),
        (Refused::NoSuchKeyspace("a".into()), "there is no keyspace `a`"),
        (
            Refused::KeyspaceWasRemoved("a".into()),
            "there was a keyspace `a`, and a node that has not heard of its removal may still \
                 write to it: take another name",
        ),
        (
            Refused::ReplicationIsFixed { name: "a".into(), replication: 3, asked: 4 },
            "the keys of a have 3 replicas, not 4: data cannot be moved yet, so make another keyspace",
        ),
        (
            Refused::SiblingDocuments,
            "versions of a document are no documents together: leave out `--conflict siblings`",
        ),
        (Refused::CellsAreLww, "the newest write of a cell wins: leave out `--conflict`"),
        (Refused::NotWide("a".into()), "`a` has no families: it was made without `--kind wide`"),
        (Refused::NotDocuments("a".into()), "only documents have indexes, and `a` was made without `--kind document`"),
        (Refused::BadPath("a".into()), "`a` is no path: write address.city, or /address/city"),
        (Refused::IndexExists("a".into(), "b".into()), "there is an index `a` on b already"),
        (Refused::NoSuchIndex("a".into(), "b".into()), "`a` has no index `b`"),
        (
            Refused::TooManyIndexes(2),
            "there are 2 indexes, and each makes every write dearer: drop one that nobody asks",
        ),
        (Refused::MigrationIsOpen(2), "step 2 is open: close it first, or undo it and then close it"),
        (Refused::NoMigration("a".into()), "`a` has no open step: begin one"),
        (
            Refused::NotLinearizable("a".into()),
            "documents are rewritten only if nobody has changed them meanwhile, and `a` was made \
                 without `--conflict linearizable`",
        ),
        (Refused::BadChanges, "these changes could not be undone"),
        (
            Refused::IndexOnMigration("a".into()),
            "the index `a` is on a value that changes: drop it, and make it anew when the step \
                 is closed",
        ),
        (Refused::MigrationUnderIndex(2), "the value changes its shape in step 2: make the index when that is closed"),
        (Refused::NoCluster, "this node belongs to no cluster"),
        (
            Refused::OtherReplication { replication: 2, asked: 3 },
            "keys have 2 replicas, not 3: data cannot be moved yet",
        ),
        (Refused::TooFewNodes(2, 3), "2 replicas of each key need as many nodes; there are 3"),
        (
            Refused::BadLevel("a".into()),
            "`a` is not a level: one, quorum, local_quorum, all, or a number up to the replication",
        ),
        (Refused::GateClosed("a".into()), "`a` was closed, because not every node knew it: ask again"),
        (
            Refused::ConflictIsFixed("a".into()),
            "how versions of `a` are brought together is settled when it is made: make another keyspace",
        ),
        (
            Refused::NoSuchGate("a".into()),
            "there is no gate `a`: this build knows siblings, linearizable, documents, wide",
        ),
        (
            Refused::TooOld { gate: "a".into(), needs: 3, node: NodeId(3), speaks: 5 },
            "`a` needs every node to speak version 3, and n3 speaks 5: upgrade it first",
        ),
        (other_setting(None, ExpectedSetting::Value("a".into())), "x is not there, not `a`"),
        (other_setting(Some("b"), ExpectedSetting::Absent), "x is `b`, of entry 4, not absent"),
        (other_setting(Some("b"), ExpectedSetting::At(3)), "x is `b`, of entry 4, not of entry 3"),
        (Refused::BadName, "a name has 1 to 255 bytes and no slash"),
        (Refused::TooLong, "a value has at most 65536 bytes"),
        (Refused::Full, "the metadata has no room for more: remove settings, or keep them as rows of a keyspace"),
        (
            Refused::OtherRules { asked: 2, rules: 3 },
            "the rules of version 3 hold, and those of 2 cannot follow them here",
        ),
        (
            PlacementError::PartitionsNotPowerOfTwo(2).into(),
            "2 partitions: the number must be a power of two from 1 to 65536",
        ),
        (
            PlacementError::MoreReplicasThanNodes { replication: 2, members: 3 }.into(),
            "replication is 2, but the cluster has 3 node(s): replicas need distinct nodes",
        ),
        (PlacementError::NoReplicas.into(), "replication is 0: each key needs at least one replica"),
        (
            PlacementError::FewerPartitionsThanNodes { partitions: 2, members: 3 }.into(),
            "2 partitions for 3 nodes: every node needs at least one; use more partitions",
        ),
        (LayoutError::Families(2).into(), "a wide keyspace has 1 to 100 families, not 2: name them with --family"),
        (LayoutError::Name("a".into()).into(), "`a` is no name of a family: take up to 64 letters, digits, - and _"),
        (LayoutError::Retention("a".into()).into(), "a keeps 1 to 10000 versions, and an age of at least a second"),
        (
            LayoutError::Split("a".into()).into(),
            "`a` is no split point: give row keys in order, each once, with up to 256 bytes",
        ),
        (
            LayoutError::TooManyRanges { ranges: 2, partitions: 3 }.into(),
            "2 ranges of rows need as many partitions, and there are 3: take fewer split points",
        ),
    ]
}

fn history_entries() -> Vec<(Done, &'static str)> {
    vec![
        (Done::Added(NodeId(1), "b".into()), "n1 at b is a member"),
        (Done::AddedInZone(NodeId(1), "b".into(), "c".into()), "n1 at b is a member, in zone c"),
        (Done::InZone(NodeId(1), "".into()), "n1 is in a zone of its own"),
        (Done::InZone(NodeId(1), "a".into()), "n1 is in zone a"),
        (Done::Moved(NodeId(1), "b".into()), "n1 is at b now"),
        (Done::Leaving(NodeId(1)), "n1 is leaving"),
        (Done::Stays(NodeId(1)), "n1 stays"),
        (Done::Left(NodeId(1)), "n1 has left"),
        (Done::Met(NodeId(1)), "n1 was met"),
        (Done::NewDisk(NodeId(1)), "n1 is back with a new disk"),
        (Done::Filling(NodeId(1)), "n1 is back with a new disk, which is being filled"),
        (Done::OldDisk(NodeId(1)), "n1 has its old disk again"),
        (Done::Started(NodeId(1), 3), "n1 was started: start 3 of its disk"),
        (Done::Filled(NodeId(1)), "the disk of n1 is filled"),
        (Done::LossAccepted(NodeId(1)), "n1 serves, and what only its old disk had is lost"),
        (Done::Weighed(NodeId(1), 3), "n1 is to hold 3% of a usual share"),
        (balance(true, true), "nothing new begins to move"),
        (balance(false, true), "data moves until every node holds its share"),
        (balance(false, false), "every node holds its share, or is left as it is"),
        (Done::Moving(2), "2 partitions are on their way to other owners"),
        (Done::PartitionsFilled(NodeId(1)), "n1 has all that was on its way to it"),
        (Done::GivenUp, "what was on its way stays where it was"),
        (Done::Placed(2), "epoch 2 begins"),
        (Done::KeyspaceMade("a".into()), "keyspace a was made"),
        (Done::KeyspaceChanged("a".into()), "keyspace a was changed"),
        (Done::KeyspaceRemoved("a".into()), "keyspace a was removed"),
        (Done::IndexMade("a".into(), "b".into()), "index b of a was made"),
        (Done::SchemaSet("a".into(), true), "documents of a are held against a new schema"),
        (Done::SchemaSet("a".into(), false), "documents of a are held against no schema any more"),
        (Done::Migrated("a".into(), 2, Turn::Begun), "step 2 of the documents of a begins"),
        (Done::Migrated("a".into(), 2, Turn::Paused), "step 2 of the documents of a rests"),
        (Done::Migrated("a".into(), 2, Turn::Resumed), "step 2 of the documents of a goes on"),
        (Done::Migrated("a".into(), 2, Turn::Undone), "step 2 of the documents of a turns round"),
        (Done::Migrated("a".into(), 2, Turn::Closed), "step 2 of the documents of a is closed"),
        (Done::IndexRemoved("a".into(), "b".into()), "index b of a was removed"),
        (Done::Set("a".into(), "b".into(), false), "a is `b`"),
        (Done::Set("a".into(), "b".into(), true), "a is `b`..."),
        (Done::Unset("a".into()), "a is gone"),
        (Done::GateOpen("a".into()), "a is open"),
        (Done::Compared, "the states of all nodes were compared"),
        (Done::Rules(2), "the rules of version 2 hold"),
    ]
}

#[test]
fn every_rejection_is_stored_as_in_the_release() {
    assert_covers_every_variant(&rejections());
    for (rejection, text) in rejections() {
        assert_eq!(Reason::of(&rejection, 1), Reason::Words(text.into()));
    }
}

#[test]
fn every_history_entry_is_stored_as_in_the_release() {
    assert_covers_every_variant(&history_entries());
    for (entry, text) in history_entries() {
        assert_eq!(done(&entry), text);
    }
}

#[test]
fn an_oversized_rejection_is_stored_as_truncated_text() {
    let stored = Reason::of(&Refused::NoSuchKeyspace("k".repeat(600)), 2);
    assert_eq!(stored, Reason::Words(format!("there is no keyspace `{}...", "k".repeat(106))));
}

#[test]
fn text_in_coded_results_is_unchanged() {
    assert_eq!((version_gate(3).as_str(), DEFAULT_KEYSPACE), ("cluster version 3", "(default)"));
}

#[test]
fn a_stored_precondition_round_trips() {
    let values = ["", "absent", "of entry 3", "`"].map(|value| ExpectedSetting::Value(value.into()));
    for expected in values.into_iter().chain([ExpectedSetting::Absent, ExpectedSetting::At(3)]) {
        assert_eq!(decode_expected_setting(&expected_setting(&expected)), expected);
    }
}
