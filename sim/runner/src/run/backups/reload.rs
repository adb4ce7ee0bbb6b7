//! Restores keyspaces into the running cluster, as `stormglass cluster restore --keyspace` does.
//!
//! ```text
//!   every node's backups ─▶ copied to a workstation ─▶ restore, perhaps interrupted and repeated ─▶ a copy under another name
//!                                                                                                ─▶ the keyspace itself, which has changed
//! ```

use std::fmt::Display;

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::coordinator::Level;
use cluster::restore::{Existing, Options};
use cluster::world::{ClientId, NodeId};

use super::{Keeper, TIMEOUT};
use crate::fault::dice::one_of;
use crate::run::nodes::LOOK_MICROS;
use crate::run::workloads::values::key_name;
use crate::run::workstation::Workstation;
use crate::run::{models, workloads};
use crate::scenario::{DataModel, KeyspaceKind};

pub(super) const KEYSPACE: &str = "reloaded";
/// The copies of the transaction model's keyspaces.
pub(super) const BANKS: [&str; 2] = ["reloaded-bank", "reloaded-bank-2"];
const FIRST_CLIENT: u64 = 9 << 44;
const FIRST_AUDITOR: u64 = FIRST_CLIENT + (1 << 40);

/// A restore that fails is repeated, as its error message asks, for this long.
const PATIENCE_MICROS: u64 = 60_000_000;

fn options(keyspace: &str) -> Options {
    let mut options = Options::default();
    options.keyspaces = vec![keyspace.to_string()];
    options.timeout = TIMEOUT;
    options
}

impl Keeper {
    /// Copies backup `number`, of which each of `nodes` has a part.
    pub(super) async fn fetch(&self, nodes: Vec<NodeId>, number: u32) -> Result<Workstation, String> {
        Workstation::fetch(self.simulator.client(ClientId(FIRST_CLIENT), None), &self.cluster, nodes, number).await
    }

    /// Restores the workload's keyspace as [`KEYSPACE`], and the model's documents with their indexes and schema versions.
    pub(super) async fn restore_copies(&mut self, workstation: &mut Workstation) -> Result<(), String> {
        let mut copies = vec![(workloads::of(&self.plan).keyspace().to_string(), KEYSPACE)];
        if self.plan.models.contains(&DataModel::Documents) {
            copies.push((models::keyspace_name(DataModel::Documents), "reloaded-model"));
        }
        if self.plan.models.contains(&DataModel::Transactions) {
            copies.extend(models::BANKS.map(String::from).into_iter().zip(BANKS));
        }
        for (keyspace, copy) in copies {
            let mut options = options(&keyspace);
            options.rename = Some(copy.to_string());
            self.reload(workstation, &options).await?;
        }
        Ok(())
    }

    /// Changes a key of the workload, and restores its keyspace in place. The change must stay.
    pub(super) async fn restore_in_place(
        &mut self,
        workstation: &mut Workstation,
        deadline: u64,
    ) -> Result<(), String> {
        if matches!(self.plan.workload.target.kind(), Some(KeyspaceKind::Document | KeyspaceKind::Wide)) {
            return Ok(());
        }
        let keyspace = workloads::of(&self.plan).keyspace();
        let node = workstation.nodes[0];
        let client = Requester::new(self.simulator.client(ClientId(FIRST_CLIENT + 1), Some(node)), node);
        let mut client = client.in_keyspace(keyspace);
        let key = Bytes::from(key_name(0));
        let newer = Bytes::from_static(b"newer than the backup");
        while let Err(failure) = client.put(key.clone(), newer.clone(), Some(Level::All), TIMEOUT).await.result {
            self.pause_before_retry(deadline, &failure).await?;
        }
        let mut options = options(keyspace);
        options.existing = Some(Existing::Keep);
        self.reload(workstation, &options).await?;
        let deadline = self.simulator.now_micros() + PATIENCE_MICROS;
        loop {
            match client.read(key.clone(), Some(Level::All), TIMEOUT).await.result {
                Ok(read) if read.values.contains(&newer) => return Ok(()),
                Ok(_) => return Err(format!("a restore that keeps existing rows has replaced {}", key_name(0))),
                Err(failure) => self.pause_before_retry(deadline, &failure).await?,
            }
        }
    }

    /// No transfer may be in a backup in part.
    pub(super) async fn check_sum(&mut self, keyspaces: [&str; 2]) -> Result<(), String> {
        let deadline = self.simulator.now_micros() + PATIENCE_MICROS;
        loop {
            let node = one_of(&mut self.rng, &self.clients.keys().copied().collect::<Vec<_>>());
            let world = self.simulator.client(ClientId(FIRST_AUDITOR + self.simulator.now_micros()), Some(node));
            match models::sum_of_accounts(
                &stormglass_client::Client::builder().pinned().in_world(world, node, &[]),
                keyspaces,
            )
            .await
            {
                Ok(0) => return Ok(()),
                Ok(sum) => return Err(format!("the accounts of {} add up to {sum}, not 0", keyspaces[0])),
                Err(error) => self.pause_before_retry(deadline, &error).await?,
            }
        }
    }

    async fn pause_before_retry(&self, deadline: u64, failure: &(dyn Display + Sync)) -> Result<(), String> {
        if self.simulator.now_micros() >= deadline {
            return Err(format!("the restored cluster does not serve: {failure}"));
        }
        self.simulator.sleep_micros(10 * LOOK_MICROS).await;
        Ok(())
    }

    async fn reload(&mut self, workstation: &mut Workstation, options: &Options) -> Result<(), String> {
        let deadline = self.simulator.now_micros() + PATIENCE_MICROS;
        let mut interruption = self.rng.chance(1, 2).then(|| self.rng.below(100_000));
        loop {
            let client = |node: &NodeId| {
                let id = ClientId(FIRST_CLIENT + ((workstation.attempts + 1) << 16) + u64::from(node.0));
                Requester::new(self.simulator.client(id, Some(*node)), *node)
            };
            let clients = workstation.nodes.iter().map(client).collect();
            let failure = tokio::select! {
                biased;
                done = Box::pin(workstation.restore(clients, options)) => match done {
                    Ok(()) => return Ok(()),
                    Err(failure) => failure,
                },
                () = self.simulator.sleep_micros(interruption.take().unwrap_or(PATIENCE_MICROS)) => "it does not end".to_string(),
            };
            if self.simulator.now_micros() >= deadline {
                let number = workstation.number;
                return Err(format!("backup {number} cannot be restored into the running cluster: {failure}"));
            }
            self.simulator.sleep_micros(self.rng.below(2_000_000)).await;
        }
    }
}
