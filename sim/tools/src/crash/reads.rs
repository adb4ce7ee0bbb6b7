//! Checks reads on a running engine, after any sequence of steps.
//!
//! ```text
//!   snapshot ─▶ scan, get = its contents at creation, including values that have since expired
//!   now      ─▶ scan, get = the ledger
//! ```

use bytes::Bytes;
use engine::world::{Clock, World};
use engine::{Batch, Error, ScanLimits, Snapshot, prefix_range};

use super::ledger::Held;
use super::live::{Process, compare, words, write};
use super::plan::{Action, Key, SYNC_MOST};

/// Some keys of every plan begin with it.
const PREFIX: &[u8] = b"key 0";

impl<W: World> Process<W> {
    /// Checks that every snapshot is unchanged and that current reads match the writes.
    pub(super) async fn read(&self) -> Result<(), String> {
        for (snapshot, held) in &self.snapshots {
            let sequence = snapshot.sequence().0;
            let failed = |error| format!("the snapshot at {sequence} cannot be read: {error}");
            let changed = |key| format!("the snapshot at {sequence} has changed: {key}");
            compare(&self.handles.scan(snapshot).await.map_err(failed)?, held).map_err(changed)?;
            for key in self.ledger.log().keys() {
                let found = self.handles.get_at(&key, snapshot).await.map_err(failed)?;
                if found.as_ref() != held.get(&key) {
                    return Err(changed(format!("{}: get returned {found:?}", words(&key))));
                }
            }
        }
        self.read_now().await
    }

    /// With no writes in flight, scans and gets must return exactly the acknowledged, unexpired data.
    async fn read_now(&self) -> Result<(), String> {
        let (log, acknowledged) = (self.ledger.log(), self.ledger.acknowledged().len());
        let failed = |error| format!("cannot read from the engine: {error}");
        let (wall, snapshot) = (self.world.clock().wall(), self.handles.db().snapshot());
        let held = log.held_at(acknowledged, wall);
        let found = self.handles.scan(&snapshot).await.map_err(failed)?;
        compare(&found, &held).map_err(|key| format!("while the engine is running, {key}"))?;
        self.read_prefix(&snapshot, &found).await?;
        for key in log.keys() {
            let found = self.handles.get(&key).await.map_err(failed)?;
            // It may have expired since.
            let is_right = |held: &Held| found.as_ref() == held.get(&key);
            if !is_right(&held) && !is_right(&log.held_at(acknowledged, self.world.clock().wall())) {
                let (key, held) = (words(&key), held.get(&key));
                return Err(format!(
                    "while the engine is running, {key}: get returned {found:?}, but {held:?} was written"
                ));
            }
        }
        Ok(())
    }

    /// Checks a prefix scan against the full scan.
    async fn read_prefix(&self, snapshot: &Snapshot, all: &Held) -> Result<(), String> {
        let page = self.handles.db().scan(prefix_range(PREFIX), ScanLimits::default(), snapshot).await;
        let entries = page.map_err(|error| format!("a prefix scan failed: {error}"))?.entries;
        let found = entries.into_iter().map(|(key, entry)| ((0, key), (entry.value, entry.sequence.0))).collect();
        let is_meant = |(space, key): &Key| *space == 0 && key.starts_with(PREFIX);
        let meant = all.iter().filter(|(key, _)| is_meant(key)).map(|(key, value)| (key.clone(), value.clone()));
        compare(&found, &meant.collect()).map_err(|key| format!("in a prefix scan, {key}"))
    }

    /// After a failed commit, the engine must reject writes, because the on-disk state is unknown.
    pub(super) async fn nothing_is_taken_after(&self, error: &Error) -> Result<(), String> {
        if !matches!(error, Error::CommitFailed { .. } | Error::Poisoned { .. }) {
            return Ok(());
        }
        match self.handles.db().write(Batch::new().put("behind a failure", "")).await {
            Err(Error::Poisoned { .. }) => Ok(()),
            Ok(_) => Err(format!("after `{error}` another write was accepted")),
            Err(other) => {
                Err(format!("after `{error}` another write was refused with `{other}` rather than as poisoned"))
            }
        }
    }

    /// Once space is available again, the engine must retry deferred work and then accept a write.
    pub(super) async fn room_is_used(&self) -> Result<(), String> {
        self.sleep(SYNC_MOST).await;
        match self.write_into_room().await {
            Err(error @ Error::OutOfSpace { .. }) => {
                Err(format!("a write was refused although disk space is available again: {error}"))
            }
            _ => Ok(()),
        }
    }

    /// Like `room_is_used`, but the out-of-space error may still be pending: this write may fail, but the next must not.
    pub(super) async fn room_is_used_in_the_end(&self) -> Result<(), String> {
        match self.write_into_room().await {
            Err(Error::OutOfSpace { .. }) => self.room_is_used().await,
            _ => Ok(()),
        }
    }

    async fn write_into_room(&self) -> Result<(), Error> {
        let change = ((0, Bytes::from_static(b"there is room")), Action::Put(Bytes::new()));
        write(&self.handles, &self.ledger, vec![change], self.world.clock().wall(), true).await
    }
}
