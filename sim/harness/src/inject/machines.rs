//! Injects and heals clock and machine faults.
//!
//! Only one fault at a time may crash a node. The schedule ensures this for timed faults; a triggered fault skips a node that is
//! already down.

use std::collections::BTreeSet;

use stormglass_world::{NodeId, Peer};

use super::{Injector, Loss, Machines};
use crate::fault::{Power, ResolvedFault, Turn, Victim, after_crash};
use stormglass_runtime::{Hit, Mark, NetworkRule, NetworkVerdict};

impl<M: Machines> Injector<M> {
    /// Injects a clock or machine fault and returns its hit count; `None` for other faults.
    pub(super) async fn inject_machine(&self, injection: &ResolvedFault, end: u64) -> Option<u64> {
        Some(match injection {
            ResolvedFault::Crash { power, victims } => self.crash(*power, victims).await,
            ResolvedFault::RollingRestart { power, turns } => self.roll(*power, turns).await,
            ResolvedFault::ReplaceDisk { node, taken_micros, down_micros } => {
                self.replace(*node, taken_micros.is_some(), *down_micros).await
            }
            ResolvedFault::Pause { node } => self.pause(*node, end, false).await,
            ResolvedFault::Unmount { node } => self.unmount(*node, end).await,
            ResolvedFault::Freeze { node } => self.pause(*node, end, true).await,
            ResolvedFault::ClockStep { node, by_micros } => {
                self.machines.machine(*node).clock().step_micros(*by_micros);
                self.sent_until(*node, end).await
            }
            ResolvedFault::ClockSkew { node, by_micros } => {
                let clock = self.machines.machine(*node).clock();
                clock.step_micros(*by_micros);
                let met = self.sent_until(*node, end).await;
                clock.step_micros(-*by_micros);
                met
            }
            ResolvedFault::ClockDrift { node, by_ppm } => {
                let clock = self.machines.machine(*node).clock();
                clock.add_drift_ppm(*by_ppm);
                let met = self.sent_until(*node, end).await;
                clock.add_drift_ppm(-*by_ppm);
                met
            }
            ResolvedFault::ClockStrobe { node, by_micros, every_micros } => {
                self.strobe(*node, *by_micros, *every_micros, end).await
            }
            ResolvedFault::SlowNode { node, factor } => self.slow_node(*node, *factor, end).await,
            _ => return None,
        })
    }

    /// Waits until the end; returns how many frames the node sent meanwhile.
    async fn sent_until(&self, node: NodeId, end: u64) -> u64 {
        self.count_until(node, end, |counters| counters.messages_sent).await
    }

    /// Crashes the victims simultaneously and restarts each on its own schedule.
    async fn crash(&self, power: Power, victims: &[Victim]) -> u64 {
        let before = self.simulator.counters();
        let victims: Vec<&Victim> = victims.iter().filter(|victim| self.machines.claim(victim.node)).collect();
        if victims.is_empty() {
            return 0;
        }
        let mut struck = 0;
        for victim in &victims {
            struck += self.machines.strike(power, victim.node);
        }
        for (at, node, start) in after_crash(&victims, self.simulator.now_micros()) {
            self.simulator.sleep_until_micros(at).await;
            if start {
                self.restart(node);
            } else {
                struck += self.machines.strike(power, node);
            }
        }
        victims.iter().for_each(|victim| self.machines.release(victim.node));
        let after = self.simulator.counters();
        struck + after.dropped_down + after.dropped_reset - before.dropped_down - before.dropped_reset
    }

    /// Restarts nodes one after the other.
    async fn roll(&self, power: Power, turns: &[Turn]) -> u64 {
        let (begin, mut met) = (self.simulator.now_micros(), 0);
        // Sometimes shut down gracefully, as an operator would.
        let is_told =
            power == Power::Kept && self.machines.may_shut_down() && self.rng.fork("told to stop").chance(1, 2);
        for turn in turns {
            self.simulator.sleep_until_micros(begin + turn.after_micros).await;
            if is_told {
                met += self.restart_in_order(turn).await;
                continue;
            }
            let victim = Victim { node: turn.node, down_micros: turn.down_micros, again: Vec::new() };
            met += self.crash(power, &[victim]).await;
        }
        met
    }

    /// Shuts a node down gracefully and restarts it.
    async fn restart_in_order(&self, turn: &Turn) -> u64 {
        if !self.machines.claim(turn.node) {
            return 0;
        }
        let met = self.machines.shut_down(turn.node).await;
        self.simulator.sleep_micros(turn.down_micros).await;
        self.restart(turn.node);
        self.machines.release(turn.node);
        met
    }

    /// Starts a node, and tells the triggers.
    pub fn restart(&self, node: NodeId) {
        self.machines.start(node);
        self.simulator.mark(Mark::Restart(Some(node)));
    }

    /// Cuts a node's power and restarts it with an empty disk or with the snapshot.
    async fn replace(&self, node: NodeId, with_copy: bool, down_micros: u64) -> u64 {
        let (copy, starts) = self.copy.as_ref().map(|(copy, starts)| (copy, *starts)).unzip();
        if with_copy != copy.is_some() || !self.machines.claim(node) {
            return 0;
        }
        let back = self.simulator.now_micros() + down_micros;
        // The metadata group can recognise a copy from an earlier incarnation, but not one from the current.
        let is_current = starts == Some(self.machines.machine(node).starts());
        let (_, lost) = self.machines.swap_disk(node, copy, if is_current { Loss::Silent } else { Loss::Detectable });
        self.simulator.sleep_until_micros(back).await;
        self.restart(node);
        self.machines.release(node);
        lost
    }

    /// Runs a node on an empty disk until `end`, then restarts it on its original disk.
    async fn unmount(&self, node: NodeId, end: u64) -> u64 {
        if !self.machines.claim(node) {
            return 0;
        }
        let (own, _) = self.machines.swap_disk(node, None, Loss::Detectable);
        self.restart(node);
        let met = self.sent_until(node, end).await;
        self.machines.swap_disk(node, Some(&own), Loss::Detectable);
        self.restart(node);
        self.machines.release(node);
        met
    }

    /// Pauses a node until `end`, also freezing its clocks if `with_clocks`.
    pub async fn pause(&self, node: NodeId, end: u64, with_clocks: bool) -> u64 {
        let machine = self.machines.machine(node);
        let (since, starts) = (self.simulator.now_micros(), machine.starts());
        let delivered = machine.counters().messages_delivered;
        machine.pause();
        self.wait_until(end).await;
        // A process started meanwhile has already seen the clocks advance.
        if with_clocks && machine.starts() == starts {
            machine.clock().stood_still_since(since);
        }
        machine.resume();
        machine.counters().messages_delivered - delivered
    }

    async fn strobe(&self, node: NodeId, by_micros: i64, every_micros: u64, end: u64) -> u64 {
        let machine = self.machines.machine(node);
        let (clock, sent) = (machine.clock(), machine.counters().messages_sent);
        let mut is_off = false;
        while self.now() < end {
            clock.step_micros(if is_off { -by_micros } else { by_micros });
            is_off = !is_off;
            self.wait_until(end.min(self.now() + every_micros)).await;
        }
        if is_off {
            clock.step_micros(-by_micros);
        }
        machine.counters().messages_sent - sent
    }

    /// Slows a node's disk and all its traffic, which approximates a slow CPU.
    async fn slow_node(&self, node: NodeId, factor: u32, end: u64) -> u64 {
        let machine = self.machines.machine(node);
        let before = machine.counters().disk.operations();
        let this = || Some(BTreeSet::from([Peer::Node(node)]));
        let rule =
            |from, to| NetworkRule { from, to, message: None, hit: Hit::All, verdict: NetworkVerdict::Slow(factor) };
        self.change_slowness(node, |slowness| slowness * u64::from(factor));
        let frames = self.rules(None, vec![rule(this(), None), rule(None, this())], end).await;
        self.change_slowness(node, |slowness| slowness / u64::from(factor));
        frames.min(machine.counters().disk.operations() - before)
    }
}
