//! The last phase of a generated run: no faults, no loss, no buggify, and no reason for a request to fail.
//!
//! ```text
//!   backlogs drain unaided ─▶ every node is ready, writes and reads ─▶ every type of request succeeds ─▶ some drills (drills.rs)
//! ```

mod drills;

use std::sync::Arc;

use cluster::node::Node;
use cluster::world::NodeId;
use reports::facts::ExpectationFact;
use stormglass_client::Level;

use super::models::{self, Findings, Session, TIMEOUT};
use super::nodes::{Cluster, LOOK_MICROS};
use crate::run::verdict;
use crate::scenario::Scenario;
use crate::world::{DiskSettings, Latency, LinkSettings, Simulator};

const SECOND: u64 = 1_000_000;

/// Why the calm phase has failed.
type Outcome<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

struct Calm<'r> {
    simulator: &'r Simulator,
    cluster: &'r Cluster,
    plan: &'r Scenario,
    session: Session,
}

/// Drills damage disks and make backups, so a run that goes on with a disaster or a restore has none.
pub(super) async fn run(
    simulator: &Simulator,
    cluster: &Cluster,
    plan: &Scenario,
    zero: u64,
    has_drills: bool,
) -> Findings {
    simulator.stop_buggify();
    let link = LinkSettings { latency: Latency::fixed(100), loss_ppm: 0, duplicate_ppm: 0 };
    simulator.network().set_default_link(link);
    simulator.network().set_near_link(link);
    for (from, to) in super::setup::plan_links(plan, link).into_keys() {
        simulator.network().clear_link(from, to);
    }
    for disk in cluster.machines().values().map(|member| member.machine.disk()) {
        disk.set(DiskSettings { sync: Latency::fixed(50), ..disk.settings() });
    }
    let mut calm = Calm { simulator, cluster, plan, session: Session::new(simulator, cluster, plan, zero, 1) };
    if let Err(reason) = calm.check(has_drills).await {
        calm.session.wrong(reason);
    }
    super::setup::set_up_network(simulator, plan);
    for (node, member) in cluster.machines() {
        let disk = member.machine.disk();
        disk.set(DiskSettings { sync: super::setup::settings(plan, *node).disk.sync, ..disk.settings() });
    }
    calm.session.findings
}

impl Calm<'_> {
    async fn check(&mut self, has_drills: bool) -> Outcome {
        for node in self.cluster.nodes() {
            let serving = self.node(node)?;
            self.within(60, &format!("{node} gets its disk confirmed"), async || serving.is_disk_confirmed()).await?;
            self.within(60, &format!("{node} delivers its hints"), async || serving.hints().is_empty()).await?;
        }
        self.within(60, "the moves end", async || self.cluster.newest().is_none_or(|newest| !newest.is_moving()))
            .await?;
        // A node whose clock is wrong refuses writes for good.
        if !self.plan.clocks_in_step() {
            return Ok(());
        }
        for (node, serving) in self.cluster.serving() {
            self.within(10, &format!("{node} becomes ready"), async || serving.check_ready(TIMEOUT).await.is_ok())
                .await?;
        }
        self.await_free_slots().await?;
        self.cluster.judge.begin_calm();
        for node in self.cluster.nodes() {
            let client = self.session.client_of(node, "");
            client.put("in the calm", node.to_string()).level(Level::All).await?;
            if client.get("in the calm").await?.is_none_or(|value| value != node.to_string()) {
                return Err(format!("{node} does not read what it has written").into());
            }
        }
        let client = self.session.client("");
        let begun = client.requester().repair(true, TIMEOUT).await?.begun;
        let has_ended =
            async || client.requester().repair(false, TIMEOUT).await.is_ok_and(|state| state.ended >= begun);
        self.within(20, "a repair ends", has_ended).await?;
        self.session.prolong(10 * SECOND);
        Box::pin(models::send_every_request(&mut self.session, self.plan, has_drills)).await;
        if has_drills {
            Box::pin(drills::run(self)).await?;
        }
        Ok(())
    }

    /// A slot outlasts its reply while replicas are still written, but none may leak.
    async fn await_free_slots(&self) -> Outcome {
        for (node, serving) in self.cluster.serving() {
            self.within(10, &format!("{node} frees its slots"), async || serving.requests_in_progress() == 0).await?;
        }
        Ok(())
    }

    fn node(&self, node: NodeId) -> Outcome<Arc<Node>> {
        Ok(self.cluster.member(node).serving().ok_or_else(|| format!("{node} does not serve"))?)
    }

    /// Waits for something that the cluster must do by itself.
    async fn within(&self, seconds: u64, what: &str, mut has_happened: impl AsyncFnMut() -> bool) -> Outcome {
        let began = self.simulator.now_micros();
        while !has_happened().await {
            let waited = self.simulator.now_micros() - began;
            if waited > seconds * SECOND {
                return Err(format!("expected within {seconds} s: {what}").into());
            }
            self.simulator.sleep_micros(LOOK_MICROS + waited / 16).await;
        }
        Ok(())
    }
}

/// The verdict row.
pub(super) fn judge(findings: &Findings, successes: u64) -> ExpectationFact {
    verdict::row("calm phase", "everything works", ["yes", "no"], successes, &findings.wrong)
}
