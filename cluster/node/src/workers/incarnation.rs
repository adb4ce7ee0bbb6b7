//! The incarnation that a disk announces to the metadata group at startup (`system/0/start`).
//!
//! Its number rises only after the group has recorded it. If it rose at every start, an old copy of the disk could be restarted until its
//! number had passed that of the original. So a process may inherit an announcement, which a copy of the disk may hold too. Once that is
//! recorded, the process announces the next number as its own, and serves only after that.

use engine::Db;
use serde::{Deserialize, Serialize};

use crate::replica::{store_system_record, system_key};

const NAME: &[u8] = b"start";

/// One startup of a disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Incarnation {
    pub(super) disk: u64,
    pub(super) number: u64,
    /// A random value that distinguishes a repeated announcement from that of a copied disk.
    pub(super) token: u64,
    pub(super) is_recorded: bool,
}

impl Incarnation {
    /// The incarnation that follows `stored`. `self` counts every opening of the disk, as 0.1.2 does; that count is needed if that
    /// build may have run in between.
    pub(super) fn after(self, stored: Option<Self>, may_have_run_older_build: bool) -> Self {
        match stored.filter(|stored| stored.disk == self.disk) {
            Some(stored) if may_have_run_older_build && stored.number < self.number => self,
            Some(stored) if stored.is_recorded => Self { number: stored.number + 1, ..self },
            stored => stored.unwrap_or(self),
        }
    }

    /// What the process with this token must announce after `self` has been recorded; `None` if `self` is its own.
    pub(super) fn successor(self, token: u64) -> Option<Self> {
        (self.token != token).then_some(Self { number: self.number + 1, token, is_recorded: false, ..self })
    }

    /// Also returns `None` if the record is unreadable. The fallback, the count of openings, is never too low.
    pub(super) async fn load(db: &Db) -> Option<Self> {
        serde_json::from_slice(&db.get(&system_key(NAME)).await.ok()??.value).ok()
    }

    pub(super) async fn store(&self, db: &Db) -> Result<(), engine::Error> {
        store_system_record(db, NAME, &serde_json::to_vec(self).expect("an incarnation serializes to JSON")).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restarts_that_the_group_has_not_recorded_do_not_count() {
        let opening = |number| Incarnation { disk: 7, number, token: number, is_recorded: false };
        let recorded = Some(Incarnation { is_recorded: true, ..opening(1) });
        let announced = opening(5).after(recorded, false);
        assert_eq!((announced.number, announced.token), (2, 5));
        assert_eq!(opening(6).after(Some(announced), false), announced);
        assert_eq!((announced.successor(5), announced.successor(3)), (None, Some(opening(3))));
        assert_eq!(opening(6).after(recorded, true), opening(6));
        let other_disk = Incarnation { disk: 8, ..opening(1) };
        assert_eq!(other_disk.after(recorded, false), other_disk);
    }
}
