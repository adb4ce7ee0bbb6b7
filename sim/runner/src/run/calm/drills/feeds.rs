//! The drills of change feeds.
//! A feed gets every expiry, and keeps its limits even on a full disk.

use cluster::metadata::Command;
use cluster::metadata::Kind;
use stormglass_client::Start;
use stormglass_client::requester::Watch;

use super::{Drilled, Episode, Outcome, SECOND, TIMEOUT};
use crate::world::DiskSettings;

/// The writes of one key before its feed is limited, and the size of each.
const WRITES: usize = 12;
const VALUE_BYTES: usize = 16 << 10;

/// The reserve is at most as large as a memtable. A smaller one than this holds no table.
const RESERVE_BYTES_MIN: usize = 64 << 10;

impl Drilled<'_, '_> {
    /// An expiry reaches the feed even if no client reads the key.
    pub(super) async fn expiry(&mut self) -> Outcome {
        let client = self.create(Kind::Document, self.members.len()).await?;
        let enable = Command::SetFeed { keyspace: self.keyspace.clone(), retention_micros: Some(60 * SECOND) };
        self.calm.session.try_change(enable).await?;
        // The build would read the key.
        self.calm.simulator.sleep_micros(SECOND).await;
        client.put("k", "{}").ttl(TIMEOUT).await?;
        let mut watch = Watch::new(Start::Oldest);
        let has_expired = async || {
            client
                .requester()
                .watch(&mut watch, 10, TIMEOUT)
                .await
                .is_ok_and(|page| page.changes.iter().any(|change| change.is_expiry))
        };
        self.calm.simulator.sleep_micros(SECOND).await;
        self.calm.within(5, "the feed has an expiry", has_expired).await
    }

    /// A lower retention or a size limit removes the old changes, also if they have filled the disk.
    pub(super) async fn feed_limits(&mut self) -> Outcome {
        let client = self.create(Kind::Document, 1).await?;
        let keyspace = self.keyspace.clone();
        let retain =
            |seconds| Command::SetFeed { keyspace: keyspace.clone(), retention_micros: Some(seconds * SECOND) };
        self.calm.session.try_change(retain(3_600)).await?;
        let mut rng = self.calm.session.rng.fork("feed limits");
        let mut write = async || {
            let noise: String = (0..VALUE_BYTES / 16).map(|_| format!("{:016x}", rng.next_u64())).collect();
            client.put("k", format!(r#"{{"noise":"{noise}"}}"#)).await
        };
        for _ in 0..WRITES {
            write().await?;
            self.calm.simulator.sleep_micros(SECOND / 8).await;
        }
        let report = client.get("k").detailed().await.report.ok_or("a read has no report")?;
        let owner = *report.answers.keys().next().ok_or("a read asks no replica")?;
        let disk = self.calm.cluster.member(owner).machine.disk();
        let quota_bytes = disk.settings().quota_bytes;
        if self.calm.plan.cluster.memtable_bytes as usize >= RESERVE_BYTES_MIN {
            self.calm.cluster.judge.begin(Episode::Drill);
            disk.leave_room(4 * VALUE_BYTES as u64);
            self.calm.within(60, "the disk fills up", async || write().await.is_err()).await?;
        }
        let limit = Command::LimitFeed { keyspace: keyspace.clone(), max_bytes: Some(1) };
        let command = if self.calm.session.rng.chance(1, 2) { limit } else { retain(1) };
        self.calm.session.try_change(command).await?;
        let has_shrunk = async || {
            let mut watch = Watch::new(Start::Oldest).without_barrier();
            let mut changes = 0;
            while let Ok(page) = client.requester().watch(&mut watch, 100, TIMEOUT).await {
                changes += page.changes.len();
                if page.is_at_end {
                    return changes < WRITES;
                }
            }
            false
        };
        self.calm.simulator.sleep_micros(2 * SECOND).await;
        self.calm.within(10, "the old changes leave the feed", has_shrunk).await?;
        disk.set(DiskSettings { quota_bytes, ..disk.settings() });
        self.calm.within(10, "writes resume", async || write().await.is_ok()).await?;
        self.calm.simulator.sleep_micros(SECOND).await;
        self.calm.cluster.judge.end(Episode::Drill);
        Ok(())
    }
}
