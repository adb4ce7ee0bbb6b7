//! Applies random administrative commands, interleaved with the steps of rebalances.
//! No sequence may panic, refuse the first transaction, or leave a cluster whose rebalance never ends.

use std::collections::BTreeSet;

use stormglass_model::documents::IndexDefinition;
use stormglass_world::{NodeId, Rng};

use super::command::{Command, Proposal};
use super::records::{Conflict, Founding, Keyspace, Member};
use super::state::Metadata;
use crate::{Balance, Kind, SPEAK_VERSION};

const NODES_MAX: u64 = 7;
const COMMANDS: usize = 60;

/// A rebalance of so few partitions needs far fewer steps.
const STEPS_MAX: usize = 200;

const ZONES: [&str; 5] = ["", "eu/a", "eu/b", "us/a", "us/b"];
const KEYSPACES: [&str; 3] = ["a", "b", "c"];

struct Walk {
    metadata: Metadata,
    rng: Rng,
    /// The commands that were accepted.
    log: Vec<Command>,
    index: u64,
}

impl Walk {
    fn new(seed: u64) -> Self {
        let mut rng = Rng::from_seed(seed);
        let nodes = rng.within(1..6) as u16;
        let has_zones = rng.chance(1, 2);
        let mut founding = Founding {
            cluster: 7,
            members: Default::default(),
            replication: rng.within(1..u64::from(nodes) + 1) as usize,
            partitions: 8 << rng.below(2),
            follows_nodes: rng.chance(1, 3),
        };
        for node in 1..=nodes {
            let zone = if has_zones { ZONES[rng.below(5) as usize] } else { "" }.to_string();
            let address = format!("h:{node}");
            let member = Member { address, disk: 1, speaks: SPEAK_VERSION, zone, ..Member::default() };
            founding.members.insert(NodeId(node), member);
        }
        Self { metadata: Metadata::found(&founding).unwrap(), rng, log: Vec::new(), index: 1 }
    }

    fn accepts(&mut self, command: Command) -> bool {
        self.index += 1;
        let before = self.metadata.placement().unwrap();
        let proposal = Proposal { client: self.index, sequence: 1, since: self.index, at_micros: 0, command };
        let is_accepted = self.metadata.apply_entry(self.index, &proposal).is_ok();
        if is_accepted {
            self.log.push(proposal.command);
        }
        let placement = self.metadata.placement().unwrap();
        let is_same = placement.all().all(|partition| placement.concerned(partition) == before.concerned(partition));
        assert!(is_same || placement.epoch() > before.epoch(), "replicas change within an epoch");
        for (id, replication) in self.metadata.keyspaces().numbers() {
            assert!(placement.of_keyspace(id, replication).is_ok(), "keyspace {id} has no placement");
        }
        is_accepted
    }

    fn draw_command(&mut self) -> Command {
        let rng = &mut self.rng;
        let node = NodeId(rng.within(1..NODES_MAX + 1) as u16);
        let name = KEYSPACES[rng.below(3) as usize].to_string();
        let zone = ZONES[rng.below(5) as usize].to_string();
        let replication = rng.within(1..6) as usize;
        let address = format!("h:{}", node.0);
        let disk = self.metadata.members().get(&node).map_or(0, |member| member.disk);
        let id = rng.within(1..8) as u32;
        let index = "i".to_string();
        let conflict = if rng.chance(2, 3) { Conflict::Linearizable } else { Conflict::Lww };
        let keyspace = Keyspace { replication, conflict, ..Keyspace::default() };
        match rng.below(30) {
            0 | 1 => Command::AddNode { node, address },
            2 => Command::AddNodeInZone { node, address, zone },
            3..=5 => Command::KnowDisk { node, disk: 1, instead_of: 0, speaks: SPEAK_VERSION },
            6 => Command::DrainNode { node },
            7 => Command::ResumeNode { node },
            8 => Command::RemoveNode { node },
            9 => Command::Balance(Balance { evenly: true, is_paused: rng.chance(1, 4) }),
            10 => Command::Weigh { node, percent: [10, 100, 400][rng.below(3) as usize] },
            11 | 12 => Command::CreateKeyspace { name, keyspace },
            13 => {
                Command::SetReplication { keyspace: if rng.chance(1, 3) { String::new() } else { name }, replication }
            }
            14 => Command::SetFeed { keyspace: name, retention_micros: rng.chance(3, 4).then_some(60_000_000) },
            15 if rng.chance(1, 2) => Command::DropKeyspace { name },
            15 => Command::Truncate { keyspace: name },
            16 => Command::SetZone { node, zone },
            17 => Command::ReplaceDisk { node, disk: disk + 1, instead_of: disk, speaks: SPEAK_VERSION },
            18 if rng.chance(1, 2) => Command::AcceptLoss { node },
            18 => Command::GiveUpMoving,
            19 => Command::Reinstate { node },
            20 => Command::DiskRolledBack { node, disk: disk + 1, former: disk },
            21 => Command::MoveNode { node, address: format!("h:{id}"), instead_of: address },
            22 => Command::ReleaseName { keyspace: name, id },
            23 => Command::CreateKeyspaceOfKind { name, keyspace, kind: Kind::Document },
            24 => {
                let on = IndexDefinition::new(&["x"], false, false).unwrap();
                Command::CreateIndex { keyspace: name, name: index, on }
            }
            25 => Command::MakeUnique { keyspace: name, name: index },
            26 => Command::DropIndex { keyspace: name, name: index },
            27 => Command::FinishBuild { store: id, round: 0 },
            28 => Command::AlterKeyspace { name, keyspace },
            _ => Command::EnableTransactions,
        }
    }

    /// Lets the leader begin a step, or one node report its transfer. Returns whether anything was left to do.
    fn advance(&mut self) -> bool {
        if let Some(step) = self.metadata.next_step() {
            assert!(self.accepts(step.clone()), "the leader proposes {step:?} in vain");
            return true;
        }
        let placement = self.metadata.placement().unwrap();
        let epoch = placement.epoch();
        let groups = self.metadata.groups();
        let arriving: BTreeSet<NodeId> = groups.values().flat_map(|group| group.placement.arriving()).collect();
        let mut members: Vec<_> = self.metadata.members().into_iter().collect();
        self.rng.shuffle(&mut members);
        for (node, Member { disk, .. }) in members {
            let unread = Vec::new();
            let before = self.metadata.table.get::<serde_json::Value>(super::rebalance::STEP);
            if placement.is_filling(node, disk) {
                return self.accepts(Command::DiskFilled { node, disk, epoch, unread });
            } else if arriving.contains(&node)
                && self.accepts(Command::PartitionsFilled { node, disk, epoch, unread })
                && self.metadata.table.get::<serde_json::Value>(super::rebalance::STEP) != before
            {
                return true;
            }
        }
        false
    }

    fn run(&mut self) {
        for _ in 0..COMMANDS {
            let command = self.draw_command();
            let must_succeed = command == Command::EnableTransactions;
            assert!(self.accepts(command) || !must_succeed, "the first transaction is refused");
            while self.rng.chance(1, 3) && self.advance() {}
            self.metadata.planned(Balance { evenly: true, is_paused: false });
        }
        assert!(self.accepts(Command::Balance(Balance { evenly: true, is_paused: false })));
        assert!((0..STEPS_MAX).any(|_| !self.advance()), "the rebalance never ends");
        assert!(!self.metadata.has_step(), "a step waits for nobody");
        assert_eq!(Metadata::decode(&self.metadata.encode()).unwrap().placement(), self.metadata.placement());
    }
}

impl Drop for Walk {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("the accepted commands: {:?}", self.log);
        }
    }
}

#[test]
#[expect(clippy::disallowed_methods, reason = "the variable sizes the test")]
fn no_sequence_of_commands_panics_or_blocks_the_rebalance() {
    let seeds = if std::env::var_os("THOROUGH").is_some() { 5_000 } else { 200 };
    let mut failed = Vec::new();
    for seed in 0..seeds {
        if std::panic::catch_unwind(|| Walk::new(seed).run()).is_err() {
            failed.push(seed);
        }
    }
    assert_eq!(failed, [0; 0], "these seeds fail");
}
