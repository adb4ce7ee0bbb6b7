//! How large the rows are that this node has recently read and written, for each keyspace.
//! A small request, such as a patch or a scan, can move large rows. Admission weighs it by them, and reads decide whether to use digests.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use stormglass_model::versioning::digests::{MEDIUM_BYTES_MIN, VALUE_BYTES_MIN};

/// Keyspaces whose ids are equal modulo this share their mean, so that a sample takes no lock.
const SLOTS: usize = 251;

/// Each sample moves the mean by one part in this many.
const WEIGHT: usize = 8;

/// After a vote that has waited for a link, the links count as full for this many votes.
const FULL_LINK_VOTES: usize = 256;

/// A mean for each keyspace. A sample that is lost to a concurrent one does no harm.
struct Means([AtomicUsize; SLOTS]);

impl Default for Means {
    fn default() -> Self {
        Self(std::array::from_fn(|_| AtomicUsize::new(0)))
    }
}

impl Means {
    fn of(&self, keyspace: u32) -> usize {
        self.0[keyspace as usize % SLOTS].load(Relaxed)
    }

    /// A row below `least` counts as empty.
    fn note(&self, keyspace: u32, bytes: usize, least: usize) {
        let before = self.of(keyspace);
        let counted = if bytes >= least { bytes } else { 0 };
        if counted != before {
            self.0[keyspace as usize % SLOTS].store((before * (WEIGHT - 1) + counted) / WEIGHT, Relaxed);
        }
    }
}

#[derive(Default)]
pub(crate) struct RowSizes {
    large: Means,
    /// Sampled only while the links are full.
    medium: Means,
    full_link_votes_left: AtomicUsize,
}

impl RowSizes {
    /// Small rows count as empty, so a keyspace without large ones has the mean 0.
    pub(crate) fn mean(&self, keyspace: u32) -> usize {
        self.large.of(keyspace)
    }

    pub(crate) fn are_large(&self, keyspace: u32) -> bool {
        self.mean(keyspace) > VALUE_BYTES_MIN.get() / 2
    }

    /// Whether the bytes that digests save are worth a local read, a hash and a frame for each request.
    pub(crate) fn repay_digests(&self, keyspace: u32) -> bool {
        self.are_large(keyspace) || (self.has_full_links() && self.medium.of(keyspace) > MEDIUM_BYTES_MIN / 2)
    }

    pub(crate) fn has_full_links(&self) -> bool {
        self.full_link_votes_left.load(Relaxed) > 0
    }

    pub(crate) fn note(&self, keyspace: u32, bytes: usize) {
        self.large.note(keyspace, bytes, VALUE_BYTES_MIN.get());
        if self.has_full_links() {
            self.medium.note(keyspace, bytes, MEDIUM_BYTES_MIN);
        }
    }

    pub(crate) fn note_vote(&self, has_waited_for_link: bool) {
        let before = self.full_link_votes_left.load(Relaxed);
        let left = if has_waited_for_link { FULL_LINK_VOTES } else { before.saturating_sub(1) };
        if left != before {
            self.full_link_votes_left.store(left, Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn medium_rows_get_digests_only_while_the_links_are_full() {
        let sizes = RowSizes::default();
        let repaying = || {
            [(1, 100), (2, 1_000), (3, 100_000)].map(|(keyspace, bytes)| {
                (0..WEIGHT).for_each(|_| sizes.note(keyspace, bytes));
                sizes.repay_digests(keyspace)
            })
        };
        assert_eq!(repaying(), [false, false, true]);
        sizes.note_vote(true);
        assert_eq!(repaying(), [false, true, true]);
        (0..FULL_LINK_VOTES).for_each(|_| sizes.note_vote(false));
        assert_eq!(repaying(), [false, false, true]);
    }
}
