//! Every disk fills up. The operator truncates a keyspace, restarts nodes, and in the end enlarges the volumes.
//!
//! A disk may be too full for the truncation. One that is applied must last, and must remove no row of another keyspace.

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::coordinator::Level;
use cluster::metadata::Command;
use cluster::metadata::Keyspace;

use super::{Drill, SECOND, Step, TIMEOUT};
use crate::fault::dice::one_of;
use crate::world::DiskSettings;

/// Longer than a node takes to notice a truncation and to reclaim its space.
const RECLAIM_MICROS: u64 = 7 * SECOND;

impl Drill<'_> {
    pub(super) async fn fill_disks(&mut self) -> Step {
        let name = self.obligations.next_name("ballast");
        let keyspace = Keyspace { replication: 3, ..Keyspace::default() };
        self.command(Command::CreateKeyspace { name: name.clone(), keyspace }).await;
        let Some(id) = self.id_of(&name).await? else { return Ok(()) };
        self.wait(SECOND).await?;
        self.write_ballast(&name).await;
        let disks: Vec<_> = self.nodes.iter().map(|node| self.cluster.member(*node).machine.disk()).collect();
        let quotas: Vec<u64> = disks.iter().map(|disk| disk.settings().quota_bytes).collect();
        let room_bytes = one_of(&mut self.rng, &[1 << 10, 4 << 10, 16 << 10]);
        self.note(format!("every disk has {room_bytes} bytes left"));
        disks.iter().for_each(|disk| disk.leave_room(room_bytes));
        self.write(4).await;
        self.command(Command::Truncate { keyspace: name.clone() }).await;
        for _ in 0..2 {
            let pause = self.rng.below(2 * RECLAIM_MICROS);
            self.wait(pause).await?;
            self.write(4).await;
            let node = self.any_node();
            self.stop(node).await;
            self.start(node);
        }
        self.wait(SECOND).await?;
        self.note("the volumes are enlarged".to_string());
        for (disk, quota_bytes) in disks.iter().zip(quotas) {
            disk.set(DiskSettings { quota_bytes, ..disk.settings() });
        }
        self.wait(SECOND).await?;
        for node in self.nodes.clone() {
            // What a service manager does.
            let machine = self.cluster.member(node);
            if machine.lock().waits_for_restart() || machine.serving().is_some_and(|node| node.needs_reopening()) {
                self.stop(node).await;
            }
        }
        self.follow_runbooks().await?;
        self.check_truncation(&name, id).await
    }

    async fn id_of(&self, keyspace: &str) -> Step<Option<u32>> {
        Ok(self.metadata().await?.keyspaces().get(keyspace).map(|keyspace| keyspace.id))
    }

    async fn write_ballast(&mut self, keyspace: &str) {
        let node = self.any_node();
        let Some(mut client) = self.client(node).map(|client| client.in_keyspace(keyspace)) else { return };
        for row in 0..24 {
            // Random, so that compression does not shrink it.
            let value = Bytes::from_iter((0..512).flat_map(|_| self.rng.next_u64().to_le_bytes()));
            let writing = client.put(Bytes::from(format!("{keyspace}/{row}")), value, Some(Level::All), TIMEOUT);
            self.cluster.unless_it_dies(writing, TIMEOUT).await;
        }
    }

    /// Checks that the keyspace is empty unless it still has the id `before`, and drops it.
    async fn check_truncation(&mut self, keyspace: &str, before: u32) -> Step {
        if self.id_of(keyspace).await? != Some(before) {
            // Every node learns the new id within this time.
            self.wait(2 * SECOND).await?;
            let scan = async |client: &mut Requester| {
                client.read_range(Bytes::new(), Bytes::new(), 1, Some(Level::All), TIMEOUT).await
            };
            if let Some(row) = self.read(keyspace, scan).await?.rows.first() {
                return Err(format!("the truncated keyspace {keyspace} has the row {}", row.key.escape_ascii()));
            }
        }
        while self.id_of(keyspace).await?.is_some() {
            self.command(Command::DropKeyspace { name: keyspace.to_string() }).await;
        }
        Ok(())
    }
}
