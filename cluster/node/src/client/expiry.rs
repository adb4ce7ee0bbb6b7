//! Values that expire (TTL), in last-write-wins and linearizable keyspaces.
//!
//! The released result types cannot gain a field, so the client keeps the expiry times of the last request's values.

use bytes::Bytes;
use engine::world::WallTime;

use super::Client;
use crate::versioning::{Expires, Expiry};
use crate::world::ClusterWorld;

impl<W: ClusterWorld> Client<W> {
    /// Sets the expiry of this client's later puts, patches and increments. With `None`, a put never expires, and a patch or an increment
    /// keeps the key's expiry. Needs cluster version 3.
    pub fn set_expiry(&mut self, expiry: Option<Expiry>) {
        self.options.expiry = expiry;
    }

    /// When the value of `key` that the last get, batch get, scan or query returned expires; `None` if it does not.
    pub fn expiry_of(&self, key: &[u8]) -> Option<WallTime> {
        self.expiries.get(key).copied()
    }

    pub(super) fn note_expiry(&mut self, key: &Bytes, expires: Expires) {
        self.expiries.extend(expires.map(|micros| (key.clone(), WallTime { micros: micros.get() })));
    }

    /// Records the expiry times of a page, and returns its keys and values.
    pub(super) fn note_page(&mut self, rows: Vec<(Bytes, Bytes, Expires)>) -> Vec<(Bytes, Bytes)> {
        rows.iter().for_each(|(key, _, expires)| self.note_expiry(key, *expires));
        rows.into_iter().map(|(key, value, _)| (key, value)).collect()
    }
}
