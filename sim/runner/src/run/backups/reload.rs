//! Restores keyspaces into the running cluster, as `stormglass cluster restore --keyspace` does.
//!
//! ```text
//!   every node's backups ─▶ copied to a workstation ─▶ restore, perhaps interrupted and repeated ─▶ a copy under another name
//!                                                                                                ─▶ the keyspace itself, which has changed
//! ```

use std::fmt::Display;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use cluster::client::Client;
use cluster::coordinator::Level;
use cluster::restore::{Existing, Options, RestoreError, Source, restore};
use cluster::world::{ClientId, NodeId};
use engine::world::{Disk, DiskError, File, World};

use super::restore::BACKUPS;
use super::{Keeper, TIMEOUT};
use crate::fault::dice::one_of;
use crate::run::nodes::LOOK_MICROS;
use crate::run::workloads::values::key_name;
use crate::run::{models, workloads};
use crate::scenario::{DataModel, KeyspaceKind};
use crate::world::{ClientWorld, DiskSettings, SoloMachine};

pub(super) const KEYSPACE: &str = "reloaded";
/// The copies of the transaction model's keyspaces.
pub(super) const BANKS: [&str; 2] = ["reloaded-bank", "reloaded-bank-2"];
const FIRST_CLIENT: u64 = 9 << 44;
const FIRST_AUDITOR: u64 = FIRST_CLIENT + (1 << 40);

/// A restore that fails is repeated, as its error message asks, for this long.
const PATIENCE_MICROS: u64 = 60_000_000;

/// A machine that has the parts of one backup.
pub(super) struct Workstation {
    world: ClientWorld,
    nodes: Vec<NodeId>,
    number: u32,
    attempts: u64,
}

fn options(keyspace: &str) -> Options {
    let mut options = Options::default();
    options.keyspaces = vec![keyspace.to_string()];
    options.timeout = TIMEOUT;
    options
}

impl Keeper {
    /// Copies backup `number`, of which each of `nodes` has a part.
    pub(super) async fn fetch(&self, nodes: Vec<NodeId>, number: u32) -> Result<Workstation, String> {
        let world = self.simulator.client(ClientId(FIRST_CLIENT), None);
        let copied = async {
            world.disk().create_dir(Path::new(BACKUPS)).await?;
            for node in &nodes {
                self.copy_backups(*node, world.disk()).await?;
            }
            Ok(())
        };
        copied.await.map_err(|error: DiskError| error.to_string())?;
        Ok(Workstation { world, nodes, number, attempts: 0 })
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
        let client = Client::new(self.simulator.client(ClientId(FIRST_CLIENT + 1), Some(node)), node);
        let mut client = client.in_keyspace(keyspace);
        let key = Bytes::from(key_name(0));
        let newer = Bytes::from_static(b"newer than the backup");
        while let Err(failure) = client.put(key.clone(), newer.clone(), Level::All, TIMEOUT).await.result {
            self.pause_before_retry(deadline, &failure).await?;
        }
        let mut options = options(keyspace);
        options.existing = Some(Existing::Keep);
        self.reload(workstation, &options).await?;
        let deadline = self.simulator.now_micros() + PATIENCE_MICROS;
        loop {
            match client.read(key.clone(), Level::All, TIMEOUT).await.result {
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
            workstation.attempts += 1;
            let failure = tokio::select! {
                biased;
                done = Box::pin(self.attempt(workstation, options)) => match done {
                    Ok(0) => return Ok(()),
                    Ok(rejected) => format!("{rejected} rows were rejected"),
                    Err(error) => error.to_string(),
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

    /// Returns the number of rejected rows.
    async fn attempt(&self, workstation: &Workstation, options: &Options) -> Result<u64, RestoreError> {
        let Workstation { world, nodes, number, attempts } = workstation;
        let scratch = PathBuf::from(format!("/scratch-{attempts}"));
        world.disk().create_dir(&scratch).await.map_err(engine::Error::from)?;
        let source = Source::find(world.disk(), Path::new(BACKUPS), Some(*number), false).await?;
        let client = |node: &NodeId| {
            let id = ClientId(FIRST_CLIENT + (attempts << 16) + u64::from(node.0));
            Client::new(self.simulator.client(id, Some(*node)), *node)
        };
        let clients = nodes.iter().map(client).collect();
        let finished = restore(world, &source, &scratch, clients, options, async |_| Ok(()), |_| ()).await?;
        Ok(finished.iter().map(|keyspace| keyspace.rejected).sum())
    }

    async fn copy_backups(&self, node: NodeId, disk: &impl Disk) -> Result<(), DiskError> {
        let image = self.cluster.member(node).machine.disk().image();
        let machine = SoloMachine::found(&image, &image.everything(), DiskSettings::default(), 0);
        let mut path = PathBuf::from("/");
        for (line, length) in machine.listing() {
            let name = line.trim_start();
            path = path.components().take(1 + (line.len() - name.len()) / 2).collect::<PathBuf>().join(name);
            match length {
                _ if !path.starts_with(Path::new(BACKUPS).join(node.to_string())) => {}
                None => disk.create_dir(&path).await?,
                Some(_) => {
                    let content: Vec<Bytes> = machine.content(&path).into_iter().collect();
                    disk.create(&path).await?.append(content).await?;
                }
            }
        }
        Ok(())
    }
}
