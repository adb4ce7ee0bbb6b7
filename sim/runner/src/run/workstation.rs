//! The machine on which an operator runs `stormglass cluster restore --keyspace`.
//! It has copies of the nodes' backups, and writes their rows through the running cluster.

use std::path::{Path, PathBuf};

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::restore::{Options, RestoreError, Source, restore};
use cluster::world::NodeId;
use engine::world::{Disk, DiskError, File, World};

use super::nodes::Cluster;
use crate::world::{ClientWorld, DiskSettings, SoloMachine};

/// Where every machine keeps backups.
pub(super) const BACKUPS: &str = "/backups";

pub(super) struct Workstation {
    world: ClientWorld,
    pub(super) nodes: Vec<NodeId>,
    pub(super) number: u32,
    pub(super) attempts: u64,
}

impl Workstation {
    /// Copies backup `number`, of which each of `nodes` has a part.
    pub(super) async fn fetch(
        world: ClientWorld,
        cluster: &Cluster,
        nodes: Vec<NodeId>,
        number: u32,
    ) -> Result<Self, String> {
        world.disk().create_dir(Path::new(BACKUPS)).await.map_err(|error| error.to_string())?;
        for node in &nodes {
            copy_backups(cluster, *node, world.disk()).await.map_err(|error| error.to_string())?;
        }
        Ok(Self { world, nodes, number, attempts: 0 })
    }

    /// Makes one attempt, which fails if it rejects a row.
    pub(super) async fn restore(&mut self, clients: Vec<Requester>, options: &Options) -> Result<(), String> {
        self.attempts += 1;
        let scratch = PathBuf::from(format!("/scratch-{}", self.attempts));
        let restoring = async {
            self.world.disk().create_dir(&scratch).await.map_err(engine::Error::from)?;
            let source = Source::find(self.world.disk(), Path::new(BACKUPS), Some(self.number), false).await?;
            restore(&self.world, &source, &scratch, clients, options, async |_| Ok(()), |_| ()).await
        };
        let finished = restoring.await.map_err(|error: RestoreError| error.to_string())?;
        let rejected: u64 = finished.iter().map(|keyspace| keyspace.rejected).sum();
        if rejected == 0 { Ok(()) } else { Err(format!("{rejected} rows were rejected")) }
    }
}

async fn copy_backups(cluster: &Cluster, node: NodeId, disk: &impl Disk) -> Result<(), DiskError> {
    let image = cluster.member(node).machine.disk().image();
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
