//! Injects faults into real processes and links. One task runs each fault from start to end.
//!
//! ```text
//!   at 5 s: isolate n1     wait ─▶ the proxy cuts its links ── until 15 s ──▶ healed
//!   at 9 s: crash n2       wait ─▶ SIGKILL ── down 2 s ──▶ a new process with the same data
//! ```
//!
//! Faults that are still active when the workload ends are reverted then.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use cluster::metadata::{Answer, Balance, Command, Plan as Places, Request};
use cluster::world::NodeId;
use engine::world::Rng;
use tokio::task::JoinSet;

use super::clock::WorkloadClock;
use super::links::{Change, Links, Way, across, around, between_nodes, median, ways};
use super::nodes::{ANSWER, LOOK, Nodes};
use crate::scenario::{MetadataFault, Occurrence, ResolvedFault, Scenario, Victim, WayVerdict, after_crash};

/// Extra time allowed for operator commands issued at the end of a fault.
const LATE_MICROS: u64 = 30_000_000;

/// An injected fault with its actual start and end times.
pub(super) type Done = (Occurrence, u64, u64);

/// Spawns a task per scheduled fault. Each returns the injected fault or an error.
pub(super) fn begin(
    nodes: &Arc<Nodes>,
    links: &Arc<Links>,
    plan: &Arc<Scenario>,
    scheduled: Vec<Occurrence>,
    (clock, rng): (WorkloadClock, &Rng),
) -> JoinSet<io::Result<Option<Done>>> {
    let mut tasks = JoinSet::new();
    for (place, fault) in scheduled.into_iter().enumerate() {
        let rng = rng.fork(&format!("injection {place}"));
        let injector = Injector { nodes: nodes.clone(), links: links.clone(), plan: plan.clone(), clock, rng };
        tasks.spawn(async move {
            let copy = injector.take_copy(&fault.injection).await?;
            clock.sleep_until(fault.at_micros).await;
            let (begun, end) =
                (clock.now_micros(), fault.until_micros.unwrap_or(injector.plan.workload.duration_micros));
            let is_done = injector.inject(&fault.injection, end, copy.as_deref()).await?;
            Ok(is_done.then(|| (fault, begun, clock.now_micros())))
        });
    }
    tasks
}

struct Injector {
    nodes: Arc<Nodes>,
    links: Arc<Links>,
    plan: Arc<Scenario>,
    clock: WorkloadClock,
    rng: Rng,
}

impl Injector {
    /// Injects a fault, waits for its end and reverts it. Returns false if it had no available target.
    async fn inject(&self, injection: &ResolvedFault, end: u64, copy: Option<&Path>) -> io::Result<bool> {
        match injection {
            ResolvedFault::Partition { groups } => self.change(across(groups), Change::Cut, end).await,
            ResolvedFault::PartitionOneWay { from, to } => self.change(ways(from, to), Change::Cut, end).await,
            ResolvedFault::Isolate { node } => self.change(around(*node, &self.plan), Change::Cut, end).await,
            ResolvedFault::Bridge { ways: cut, .. } | ResolvedFault::MajoritiesRing { ways: cut } => {
                let cut = cut.iter().flat_map(|(from, to)| ways(from, to)).collect();
                self.change(cut, Change::Cut, end).await;
            }
            ResolvedFault::Flapping { groups, cut, whole } => {
                let mut rng = self.rng.clone();
                while self.clock.now_micros() < end {
                    let until = end.min(self.clock.now_micros() + cut.draw(&mut rng));
                    self.change(across(groups), Change::Cut, until).await;
                    self.clock.sleep_until(end.min(self.clock.now_micros() + whole.draw(&mut rng))).await;
                }
            }
            ResolvedFault::SlowLink { from, to, latency } => {
                self.change(ways(from, to), Change::Delay(median(*latency)), end).await;
            }
            ResolvedFault::Network { latency: Some(latency), .. } => {
                self.change(between_nodes(&self.plan), Change::Delay(median(*latency)), end).await;
            }
            ResolvedFault::Way { verdict: WayVerdict::Clog, from, to } => {
                self.change(ways(from, to), Change::Cut, end).await;
            }
            ResolvedFault::Way { verdict: WayVerdict::Capacity { bytes_per_second }, from, to } => {
                self.change(ways(from, to), Change::BytesPerSecond(*bytes_per_second), end).await;
            }
            ResolvedFault::Pause { node } => self.pause(*node, end).await,
            ResolvedFault::Crash { victims, .. } => return self.crash(victims).await,
            ResolvedFault::RollingRestart { turns, .. } => {
                let begun = self.clock.now_micros();
                for turn in turns {
                    self.clock.sleep_until(begun + turn.after_micros).await;
                    let victim = Victim { node: turn.node, down_micros: turn.down_micros, again: Vec::new() };
                    self.crash(&[victim]).await?;
                }
            }
            ResolvedFault::ReplaceDisk { node, down_micros, .. } => {
                return self.replace(*node, copy, *down_micros).await;
            }
            ResolvedFault::Unmount { node } => return self.unmount(*node, end).await,
            ResolvedFault::Metadata(fault) => return self.metadata(*fault, end).await,
            other => unreachable!("`feasible` filters out {other}"),
        }
        Ok(true)
    }

    async fn change(&self, ways: Vec<Way>, change: Change, end: u64) {
        let number = self.links.begin(ways, change);
        self.clock.sleep_until(end).await;
        self.links.end(number);
    }

    async fn pause(&self, node: NodeId, end: u64) {
        self.nodes.pause(node, true);
        self.clock.sleep_until(end).await;
        self.nodes.pause(node, false);
    }

    /// Kills the victims together. Each restarts on its own schedule and may be killed again soon after.
    async fn crash(&self, victims: &[Victim]) -> io::Result<bool> {
        let victims: Vec<&Victim> = victims.iter().filter(|victim| self.nodes.leaves(victim.node)).collect();
        victims.iter().for_each(|victim| self.nodes.kill(victim.node));
        for (at, node, starts) in after_crash(&victims, self.clock.now_micros()) {
            self.clock.sleep_until(at).await;
            if starts { self.nodes.begin(node)? } else { self.nodes.kill(node) }
        }
        victims.iter().for_each(|victim| self.nodes.is_back(victim.node));
        Ok(!victims.is_empty())
    }

    /// Takes the snapshot that a fault will later restore. The process is paused during the copy, so the snapshot resembles a crash
    /// that lost no data.
    async fn take_copy(&self, injection: &ResolvedFault) -> io::Result<Option<PathBuf>> {
        let ResolvedFault::ReplaceDisk { node, taken_micros: Some(taken), .. } = injection else { return Ok(None) };
        self.clock.sleep_until(*taken).await;
        let copy = self.nodes.data(*node).with_extension("copy");
        self.nodes.pause(*node, true);
        let copied = copy_folder(&self.nodes.data(*node), &copy);
        self.nodes.pause(*node, false);
        copied.map(|()| Some(copy))
    }

    /// Replaces a node's data directory with an empty one or with the snapshot.
    async fn replace(&self, node: NodeId, copy: Option<&Path>, down_micros: u64) -> io::Result<bool> {
        if !self.nodes.leaves(node) {
            return Ok(false);
        }
        let back = self.clock.now_micros() + down_micros;
        self.nodes.kill(node);
        std::fs::remove_dir_all(self.nodes.data(node))?;
        if let Some(copy) = copy {
            std::fs::rename(copy, self.nodes.data(node))?;
        }
        self.clock.sleep_until(back).await;
        self.nodes.begin(node)?;
        self.nodes.is_back(node);
        Ok(true)
    }

    /// Runs a node on an empty data directory until `end`, then restores the original.
    async fn unmount(&self, node: NodeId, end: u64) -> io::Result<bool> {
        if !self.nodes.leaves(node) {
            return Ok(false);
        }
        let (data, own) = (self.nodes.data(node), self.nodes.data(node).with_extension("own"));
        self.nodes.kill(node);
        std::fs::rename(&data, &own)?;
        self.nodes.begin(node)?;
        self.clock.sleep_until(end).await;
        self.nodes.kill(node);
        std::fs::remove_dir_all(&data)?;
        std::fs::rename(&own, &data)?;
        self.nodes.begin(node)?;
        self.nodes.is_back(node);
        Ok(true)
    }

    /// Injects a fault on the current metadata leader, or issues an operator command to the group.
    async fn metadata(&self, fault: MetadataFault, end: u64) -> io::Result<bool> {
        let all: Vec<NodeId> = self.nodes.all().collect();
        let is_done = match fault {
            MetadataFault::Drain | MetadataFault::Rebalance => {
                let Some(node) = self.rng.fork("leaving").pick(&all).copied() else { return Ok(false) };
                let is_leaving = self.operate(Command::DrainNode { node }, end).await;
                self.clock.sleep_until(end).await;
                // The run must end with its original membership.
                let late = end + LATE_MICROS;
                let is_back = !is_leaving || self.operate(Command::ResumeNode { node }, late).await;
                let balance = Balance { evenly: true, is_paused: false };
                let moves = fault == MetadataFault::Drain || self.operate(Command::Balance(balance), late).await;
                is_leaving && is_back && moves
            }
            MetadataFault::NewEpoch => self.new_epoch(end).await,
            _ => {
                let Some(leader) = self.leader(end).await else { return Ok(false) };
                match fault {
                    MetadataFault::CrashLeader => {
                        let down_micros = end.saturating_sub(self.clock.now_micros());
                        return self.crash(&[Victim { node: leader, down_micros, again: Vec::new() }]).await;
                    }
                    MetadataFault::PauseLeader => self.pause(leader, end).await,
                    MetadataFault::IsolateLeader => {
                        self.change(around(leader, &self.plan), Change::Cut, end).await;
                    }
                    MetadataFault::StrandLeader => {
                        let now = self.clock.now_micros();
                        let awake = now + end.saturating_sub(now) * 3 / 4;
                        let cut = self.change(around(leader, &self.plan), Change::Cut, end);
                        tokio::join!(cut, self.pause(leader, awake));
                    }
                    _ => {
                        let others: Vec<NodeId> = all.into_iter().filter(|node| *node != leader).collect();
                        let Some(to) = self.rng.fork("successor").pick(&others).copied() else { return Ok(false) };
                        return Ok(self.nodes.operate(&Request::Transfer { to }, self.clock.at(end)).await);
                    }
                }
                true
            }
        };
        self.clock.sleep_until(end).await;
        Ok(is_done)
    }

    async fn operate(&self, command: Command, end: u64) -> bool {
        self.nodes.operate(&Request::Change(command), self.clock.at(end)).await
    }

    /// Waits for a leader until `end`.
    async fn leader(&self, end: u64) -> Option<NodeId> {
        while self.clock.now_micros() < end {
            if let Some(leader) = self.nodes.leader().await {
                return Some(leader);
            }
            tokio::time::sleep(LOOK).await;
        }
        None
    }

    /// Starts a new epoch with unchanged data placement.
    async fn new_epoch(&self, end: u64) -> bool {
        let read = Request::Read { prefix: "placement".to_string(), after: String::new(), stale: false };
        while self.clock.now_micros() < end {
            let Some(leader) = self.leader(end).await else { return false };
            if let Ok(Answer::Documents { mut documents, .. }) =
                self.nodes.operator(leader).administer(read.clone(), ANSWER).await
                && let Some(Ok(places)) = documents.remove("placement").map(serde_json::from_value::<Places>)
            {
                let Places { epoch: after_epoch, nodes, replication, .. } = places;
                if self.operate(Command::Place { after_epoch, nodes, replication }, end).await {
                    return true;
                }
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        false
    }
}

/// Copies a directory recursively.
fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    std::fs::create_dir_all(to)?;
    for entry in std::fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_folder(&entry.path(), &target)?;
        } else {
            std::fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}
