//! Each worker is held to its own promise. Where others could cover for it, a drill gives it work that only it can do.
//! Drills wait for timers of up to a minute, so a run has only some.

mod feeds;

use std::ops::Bound;
use std::path::Path;

use cluster::backup::back_up_cluster;
use cluster::cells::{Address, Family, Layout};
use cluster::client::requester::Requester;
use cluster::interceptor::WorkerKind;
use cluster::maintenance::MaintenanceTask;
use cluster::metadata::Command;
use cluster::metadata::{Conflict, Keyspace, Kind, TARGETS};
use cluster::node::Node;
use cluster::world::{NodeId, Peer};
use stormglass_client::{Bytes, Client, Level};

use super::super::judge::Episode;
use super::super::models::TIMEOUT;
use super::super::setup::DATA;
use super::{Calm, Outcome, SECOND};
use crate::fault::dice::one_of;
use crate::scenario::Durability;
use crate::world::{Hit, Latency, MessageKind, NetworkRule, NetworkVerdict};

/// In the order in which they run: the last two leave the cluster unfit for others.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Drill {
    Backup,
    Marks,
    Drop,
    Outage,
    MissedWrite,
    Retention,
    Expiry,
    SlowNode,
    FeedLimits,
    Minority,
    StampBound,
    BitRot,
    Clock,
}

/// `None` for a worker whose promise every run checks. A new worker does not compile without a place here.
fn drill_of(worker: WorkerKind) -> Option<Drill> {
    use WorkerKind::*;
    match worker {
        // `Driver::finish` waits for these.
        Backfill | Builder | IndexBuilder => None,
        // Without these a node does not become ready, or a move does not end.
        DiskCheck | EpochKeeper | PrincipalCheck | Streaming => None,
        StampBoundScan => Some(Drill::StampBound),
        MarkExchange | MarkWriter => Some(Drill::Marks),
        DroppedKeyspaces | SpaceReclaimer => Some(Drill::Drop),
        FailureDetector | HintWriter | HintReplay => Some(Drill::Outage),
        SlowNodeDetector => Some(Drill::SlowNode),
        AntiEntropy => Some(Drill::MissedWrite),
        CellReclaimer | GcClockWriter => Some(Drill::Retention),
        Agenda | Publisher => Some(Drill::Expiry),
        FeedLimits => Some(Drill::FeedLimits),
        Scrubber | SelfHealing => Some(Drill::BitRot),
        ClockComparison | TimeWriter => Some(Drill::Clock),
    }
}

pub(super) async fn run(calm: &mut Calm<'_>) -> Outcome {
    let mut drills: Vec<Drill> =
        WorkerKind::ALL.iter().filter_map(|worker| drill_of(*worker)).chain([Drill::Backup, Drill::Minority]).collect();
    drills.sort_unstable();
    drills.dedup();
    // Consecutive seeds take the drills in turn.
    let turn = calm.plan.seed as usize;
    for (_, drill) in drills.into_iter().enumerate().filter(|(place, _)| place % 3 == turn % 3) {
        let members = calm.cluster.placement().members().to_vec();
        let node = one_of(&mut calm.session.rng, &members);
        let other = members.iter().copied().find(|other| *other != node);
        let is_current = calm.plan.version.is_none();
        let mut drilled = Drilled { calm, node, keyspace: format!("drill-{drill:?}"), members };
        let result = match (drill, other) {
            (Drill::Backup, _) => drilled.backup().await,
            (Drill::Clock, _) => drilled.clock().await,
            // A mark covers only synced writes.
            (Drill::Marks, Some(_)) if drilled.calm.plan.cluster.durability == Durability::Always => {
                drilled.marks().await
            }
            (Drill::Drop, _) => drilled.drop_keyspace().await,
            // Without a metadata leader, the other node could not check credentials.
            (Drill::Outage, _) if drilled.calm.plan.operator.access && drilled.members.len() < 3 => Ok(()),
            (Drill::Expiry, _) => drilled.expiry().await,
            (Drill::Outage, Some(other)) => drilled.outage(other).await,
            (Drill::MissedWrite, Some(other)) => drilled.missed_writes(other).await,
            (Drill::SlowNode, Some(other)) if drilled.members.len() > 2 => drilled.slow_node(other).await,
            (Drill::FeedLimits, _) => drilled.feed_limits().await,
            (Drill::Minority, Some(other)) if drilled.members.len() > 2 => drilled.minority(other).await,
            (Drill::StampBound, _) if is_current => drilled.stamp_bound().await,
            (Drill::Retention, _) => drilled.retention().await,
            (Drill::BitRot, Some(_)) => drilled.bit_rot().await,
            _ => Ok(()),
        };
        result.map_err(|reason| format!("the drill {drill:?} of {node}: {reason}"))?;
    }
    Ok(())
}

/// The node that a drill is about, and the drill's keyspace.
struct Drilled<'c, 'r> {
    calm: &'c mut Calm<'r>,
    node: NodeId,
    keyspace: String,
    members: Vec<NodeId>,
}

/// A record that a node keeps for itself; `None` if it is missing or unreadable.
async fn system_record(node: &Node, name: &str) -> Option<Bytes> {
    Some(node.engine().get(&[&[0; 6], name.as_bytes()].concat()).await.ok()??.value)
}

impl Drilled<'_, '_> {
    /// Creates the keyspace, and returns the drilled node's client of it.
    async fn create(&mut self, kind: Kind, replication: usize) -> Outcome<Client> {
        let conflict = if kind == Kind::Document { Conflict::Linearizable } else { Conflict::Lww };
        let keyspace = Keyspace { replication, conflict, write: "all".to_string(), ..Keyspace::default() };
        self.calm
            .session
            .try_change(Command::CreateKeyspaceOfKind { name: self.keyspace.clone(), keyspace, kind })
            .await?;
        for (_, node) in self.calm.cluster.serving() {
            self.calm
                .within(1, "a node learns of a keyspace", async || node.keyspaces().get(&self.keyspace).is_some())
                .await?;
        }
        Ok(self.calm.session.client_of(self.node, &self.keyspace))
    }

    /// Writes a value that cannot be compressed, and has it compacted into a table.
    async fn write_to_table(&mut self, bytes: usize) -> Outcome<Vec<u8>> {
        let client = self.create(Kind::Kv, self.members.len()).await?;
        let value: Vec<u8> = (0..bytes / 8).flat_map(|_| self.calm.session.rng.next_u64().to_le_bytes()).collect();
        client.put("k", &value).await?;
        client.requester().maintain(MaintenanceTask::Compact, TIMEOUT).await?;
        self.find_in_tables(&value).ok_or("a compaction has not moved a value into a table")?;
        Ok(value)
    }

    /// The table that has the middle of a value, and its offset.
    fn find_in_tables(&self, value: &[u8]) -> Option<(std::path::PathBuf, u64)> {
        let member = self.calm.cluster.member(self.node);
        let sample = &value[value.len() / 2..][..8];
        member.serving()?.engine().live_tables().into_iter().find_map(|table| {
            let path = Path::new(DATA).join(format!("table-{:020}.sst", table.number));
            let offset = member.machine.disk().content(&path)?.windows(8).position(|window| window == sample)?;
            Some((path, offset as u64))
        })
    }

    async fn receives(&self, key: &str, seconds: u64, how: &str) -> Outcome {
        let node = self.calm.node(self.node)?;
        let has_it = async || matches!(node.local_bytes(&self.keyspace, key.as_bytes()).await, Ok(Some(_)));
        self.calm.within(seconds, &format!("a missed write arrives by {how}"), has_it).await
    }

    async fn backup(&mut self) -> Outcome {
        let session = &mut self.calm.session;
        let client = session.client_of(self.node, "");
        let number = client.requester().backup(0, TIMEOUT).await?.last + 1;
        let mut clients =
            self.calm.cluster.nodes().map(|node| (node, Requester::new(session.new_world(node), node))).collect();
        back_up_cluster(self.calm.cluster.placement().cluster(), &mut clients, &[], TIMEOUT, |_, _| ()).await?;
        let has_it = async || client.requester().backup(0, TIMEOUT).await.is_ok_and(|state| state.last >= number);
        self.calm.within(10, "it has a new backup", has_it).await
    }

    /// A write that no other node takes part in must become known to a witness.
    async fn marks(&mut self) -> Outcome {
        let client = self.create(Kind::Kv, 1).await?;
        let report = client.get("k").detailed().await.report.ok_or("a read has no report")?;
        let owner = *report.answers.keys().next().ok_or("a read asks no replica")?;
        let stored = async || {
            let mut all = Vec::new();
            for (_, witness) in self.calm.cluster.serving().into_iter().filter(|(node, _)| *node != owner) {
                all.push(system_record(&witness, "marks").await);
            }
            all
        };
        self.calm.simulator.sleep_micros(2 * SECOND).await;
        let before = stored().await;
        self.calm.session.client_of(owner, &self.keyspace).put("k", "v").await?;
        self.calm.within(2, "a witness stores a new mark", async || stored().await != before).await
    }

    /// A disk without a ceiling gets one from a scan of its rows.
    async fn stamp_bound(&mut self) -> Outcome {
        let node = self.calm.node(self.node)?;
        self.calm
            .within(5, "it has a ceiling of its stamps", async || system_record(&node, "ceiling").await.is_some())
            .await
    }

    async fn drop_keyspace(&mut self) -> Outcome {
        let value = self.write_to_table(96 << 10).await?;
        self.calm.session.try_change(Command::DropKeyspace { name: self.keyspace.clone() }).await?;
        self.calm
            .within(12, "a dropped keyspace leaves the tables", async || self.find_in_tables(&value).is_none())
            .await
    }

    /// Another node notices that this one is cut off, and keeps a hint for it.
    async fn outage(&mut self, other: NodeId) -> Outcome {
        self.create(Kind::Kv, self.members.len()).await?;
        let Calm { simulator, cluster, session, .. } = &*self.calm;
        let client = session.client_of(other, &self.keyspace);
        let coordinator = self.calm.node(other)?;
        let is_away = async || {
            let summary = client.requester().system_table("summary", Bytes::new(), 2 * TIMEOUT).await.ok()?;
            Some(summary.first()?["away"].as_array()?.contains(&self.node.to_string().into()))
        };
        let others = cluster.nodes().filter(|node| *node != self.node).map(Peer::Node).collect();
        cluster.judge.begin(Episode::Drill);
        let partition = simulator.network().split(&[vec![Peer::Node(self.node)], others]);
        let stored_hints = || coordinator.metrics().hints_kept.load(std::sync::atomic::Ordering::Relaxed);
        let before = stored_hints();
        client.put("k", "v").level(Level::ONE).await?;
        self.calm
            .within(3, "a hint is kept", async || stored_hints() > before && !coordinator.hints().is_empty())
            .await?;
        self.calm.within(10, "it is reported as down", async || is_away().await == Some(true)).await?;
        simulator.network().unblock(partition);
        self.receives("k", 3, "hinted handoff").await?;
        self.calm.within(10, "it is reported as up", async || is_away().await == Some(false)).await?;
        self.calm.simulator.sleep_micros(2 * SECOND).await;
        cluster.judge.end(Episode::Drill);
        Ok(())
    }

    /// A new keyspace with three replicas has transactions while this node is cut off, whatever keyspaces there were before.
    async fn minority(&mut self, other: NodeId) -> Outcome {
        let Calm { simulator, cluster, .. } = *self.calm;
        let before = self.calm.node(other)?.keyspaces();
        cluster.judge.begin(Episode::Drill);
        let replication = one_of(&mut self.calm.session.rng, &[1, 2]);
        self.create(Kind::Document, replication).await?.put("k", "{}").idempotency_key("first").await?;
        for name in before
            .names()
            .filter(|name| before.get(name).is_some_and(|keyspace| keyspace.conflict == Conflict::Linearizable))
        {
            self.calm.session.try_change(Command::DropKeyspace { name: name.to_string() }).await?;
        }
        let name = format!("{}-later", self.keyspace);
        let client = self.calm.session.client_of(other, &name);
        // A client's `replication_changes` leaves out the internal keyspaces, such as that of the transaction records.
        let is_settled = async || {
            let topology = client.requester().topology(TIMEOUT, false).await;
            topology.is_ok_and(|topology| topology.documents(TARGETS, "").next().is_none())
        };
        self.calm.within(60, "the replication factors settle", is_settled).await?;
        let others = cluster.nodes().filter(|node| *node != self.node).map(Peer::Node).collect();
        let partition = simulator.network().split(&[vec![Peer::Node(self.node)], others]);
        simulator.sleep_micros(4 * SECOND).await;
        let keyspace = Keyspace { replication: 3, conflict: Conflict::Linearizable, ..Keyspace::default() };
        self.calm.session.node = other;
        self.calm.session.try_change(Command::CreateKeyspace { name, keyspace }).await?;
        for key in ["a", "b", "c", "d"] {
            let commits = async || client.put(key, "v").idempotency_key(key).await.is_ok();
            self.calm.within(5, "a transaction commits without one node", commits).await?;
        }
        simulator.network().unblock(partition);
        simulator.sleep_micros(4 * SECOND).await;
        cluster.judge.end(Episode::Drill);
        Ok(())
    }

    /// Another node notices that this one is slow, and later that it has recovered.
    async fn slow_node(&mut self, other: NodeId) -> Outcome {
        self.create(Kind::Kv, self.members.len()).await?;
        let Calm { simulator, cluster, session, .. } = &*self.calm;
        let observer = self.calm.node(other)?;
        self.calm.within(10, "no node counts as slow", async || observer.slow_nodes().is_empty()).await?;
        let verdict = NetworkVerdict::Delay(Latency::fixed(300_000));
        let rule =
            NetworkRule { from: Some([Peer::Node(self.node)].into()), to: None, message: None, hit: Hit::All, verdict };
        cluster.judge.begin(Episode::Drill);
        let delay = simulator.network().put_up(rule, simulator.rng("drill"));
        let client = session.client_of(other, &self.keyspace);
        let is_found = async || {
            // The judge sees the result, which is a timeout where those are short.
            let _ = client.put("k", "v").await;
            observer.slow_nodes() == [self.node]
        };
        self.calm.within(5, "it counts as slow", is_found).await?;
        simulator.network().take_down(delay);
        self.calm.within(10, "it no longer counts as slow", async || observer.slow_nodes().is_empty()).await?;
        cluster.judge.end(Episode::Drill);
        Ok(())
    }

    /// Without hints, a read repairs one key, and anti-entropy another.
    async fn missed_writes(&mut self, other: NodeId) -> Outcome {
        self.create(Kind::Kv, self.members.len()).await?;
        let Calm { simulator, cluster, session, .. } = &*self.calm;
        let [puts, hints] = [MessageKind::ReplicaPut, MessageKind::ReplicaHints].map(|kind| {
            let rule =
                NetworkRule { from: None, to: None, message: Some(kind), hit: Hit::All, verdict: NetworkVerdict::Drop };
            simulator.network().put_up(rule, simulator.rng("drill"))
        });
        cluster.judge.begin(Episode::Drill);
        let client = session.client_of(other, &self.keyspace);
        for key in ["read", "unread"] {
            client.put(key, "v").level(Level::ONE).await?;
        }
        simulator.sleep_micros(SECOND).await;
        simulator.network().take_down(puts);
        cluster.judge.end(Episode::Drill);
        client.get("read").level(Level::All).await?;
        self.receives("read", 1, "read repair").await?;
        self.receives("unread", 600, "anti-entropy").await?;
        simulator.network().take_down(hints);
        Ok(())
    }

    async fn retention(&mut self) -> Outcome {
        let family = Family { versions: None, age_micros: Some(SECOND) };
        let layout = Layout { families: [("f".to_string(), family)].into(), splits: Vec::new() };
        let client = self.create(Kind::Wide(layout), self.members.len()).await?;
        let node = self.calm.node(self.node)?;
        let clock_before = system_record(&node, "gc").await;
        // Long ago, because the clock of GC stands still while a node is down.
        let timestamp = client.timestamp() - 86_400 * SECOND;
        client
            .put_cell(&Address { row: "r".into(), family: "f".into(), qualifier: "q".into(), timestamp }, "v")
            .await?;
        let id = node.keyspaces().get(&self.keyspace).ok_or("the keyspace is gone")?.id;
        let is_empty = async || {
            let [from, until] = [id, id + 1].map(|id| Bytes::copy_from_slice(&id.to_be_bytes()));
            let limits = engine::ScanLimits { entries: 1, bytes: 1 };
            let engine = node.engine();
            let page = engine.scan((Bound::Included(from), Bound::Excluded(until)), limits, &engine.snapshot()).await;
            page.is_ok_and(|page| page.entries.is_empty())
        };
        self.calm.within(130, "an expired cell leaves the disk", is_empty).await?;
        self.calm
            .within(61, "the clock of GC is stored", async || system_record(&node, "gc").await != clock_before)
            .await
    }

    /// A block rots that no client reads.
    async fn bit_rot(&mut self) -> Outcome {
        let value = self.write_to_table(8 << 10).await?;
        let node = self.calm.node(self.node)?;
        let catalog = node.keyspaces();
        let factors = catalog
            .numbers()
            .map(|(_, factor)| factor)
            .chain(self.calm.cluster.newest().map(|newest| newest.replication()));
        // The block may also have rows of another keyspace, and an only copy cannot be rebuilt.
        let can_heal = factors.min() > Some(1);
        let (path, offset) = self.find_in_tables(&value).ok_or("a value has left the tables")?;
        self.calm.cluster.judge.begin(Episode::Drill);
        let disk = self.calm.cluster.member(self.node).machine.disk();
        disk.rot(&path, offset, 1);
        let is_gone = || disk.content(&path).is_none();
        self.calm
            .within(20, "a corrupt block is found", async || is_gone() || !node.engine().quarantined().is_empty())
            .await?;
        if can_heal {
            self.calm.within(30, "a corrupt block is rebuilt", async || node.engine().quarantined().is_empty()).await?;
            self.receives("k", 1, "healing").await?;
        }
        Ok(())
    }

    /// The time is stored after a write, and at once when the clock jumps back.
    async fn clock(&mut self) -> Outcome {
        let node = self.calm.node(self.node)?;
        let before = system_record(&node, "time").await;
        node.engine().put([&[0; 6], &b"drill"[..]].concat(), "v").await?;
        self.calm
            .within(6, "the time is stored after a write", async || system_record(&node, "time").await != before)
            .await?;
        let before = system_record(&node, "time").await;
        self.calm.cluster.judge.begin(Episode::Drill);
        self.calm.cluster.member(self.node).machine.clock().step_micros(-60 * SECOND as i64);
        self.calm
            .within(2, "the time is stored after a jump", async || system_record(&node, "time").await != before)
            .await
    }
}
