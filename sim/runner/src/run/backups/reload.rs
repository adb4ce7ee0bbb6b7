//! Restores the workload's keyspace into the running cluster under another name, as `stormglass cluster restore --keyspace` does.
//!
//! ```text
//!   every node's backups ─▶ copied to a workstation ─▶ restore, perhaps interrupted and repeated ─▶ keyspace `reloaded`
//! ```

use std::path::{Path, PathBuf};

use bytes::Bytes;
use cluster::client::Client;
use cluster::restore::{Options, RestoreError, Source, restore};
use cluster::world::{ClientId, NodeId};
use engine::world::{Disk, DiskError, File, World};

use super::restore::BACKUPS;
use super::{Keeper, TIMEOUT};
use crate::run::workloads;
use crate::world::{ClientWorld, DiskSettings, SoloMachine};

pub(super) const KEYSPACE: &str = "reloaded";
const FIRST_CLIENT: u64 = 9 << 44;

/// A restore that fails is repeated, as its error message asks, for this long.
const PATIENCE_MICROS: u64 = 60_000_000;

impl Keeper {
    /// Restores backup `number`, of which each of `nodes` has a part.
    pub(super) async fn reload(&mut self, nodes: &[NodeId], number: u32) -> Result<(), String> {
        let workstation = self.simulator.client(ClientId(FIRST_CLIENT), None);
        let copied = async {
            workstation.disk().create_dir(Path::new(BACKUPS)).await?;
            for node in nodes {
                self.copy_backups(*node, workstation.disk()).await?;
            }
            Ok(())
        };
        copied.await.map_err(|error: DiskError| error.to_string())?;
        let deadline = self.simulator.now_micros() + PATIENCE_MICROS;
        for attempt in 1.. {
            let interruption =
                if attempt == 1 && self.rng.chance(1, 2) { self.rng.below(100_000) } else { PATIENCE_MICROS };
            let failure = tokio::select! {
                biased;
                done = Box::pin(self.attempt(&workstation, nodes, (number, attempt))) => match done {
                    Ok(0) => break,
                    Ok(rejected) => format!("{rejected} rows were rejected"),
                    Err(error) => error.to_string(),
                },
                () = self.simulator.sleep_micros(interruption) => "it does not end".to_string(),
            };
            if self.simulator.now_micros() >= deadline {
                return Err(format!("backup {number} cannot be restored into the running cluster: {failure}"));
            }
            self.simulator.sleep_micros(self.rng.below(2_000_000)).await;
        }
        Ok(())
    }

    /// Returns the number of rejected rows.
    async fn attempt(
        &self,
        workstation: &ClientWorld,
        nodes: &[NodeId],
        (number, attempt): (u32, u64),
    ) -> Result<u64, RestoreError> {
        let scratch = PathBuf::from(format!("/scratch-{attempt}"));
        workstation.disk().create_dir(&scratch).await.map_err(engine::Error::from)?;
        let source = Source::find(workstation.disk(), Path::new(BACKUPS), Some(number), false).await?;
        let client = |node: &NodeId| {
            Client::new(
                self.simulator.client(ClientId(FIRST_CLIENT + (attempt << 16) + u64::from(node.0)), Some(*node)),
                *node,
            )
        };
        let mut options = Options::default();
        options.keyspaces = vec![workloads::of(&self.plan).keyspace().to_string()];
        options.rename = Some(KEYSPACE.to_string());
        options.timeout = TIMEOUT;
        let clients = nodes.iter().map(client).collect();
        let finished = restore(workstation, &source, &scratch, clients, &options, async |_| Ok(()), |_| ()).await?;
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
