//! One epoch of a replica set: its members, the change in progress, and which answers are enough.
//!
//! ```text
//!               stable {A B C} ──change_to {B C D}──▶ {A B C} ─▶ {B C D} ──completed──▶ stable {B C D}
//!                                                       │ ▲
//!                                     change_to another set, or back to {A B C}: a new epoch, filled anew
//! ```
//!
//! The sets differ in size while the replication factor changes, and so may their parts in one data centre ([`Configuration::among`]).
//! A consistency level is evaluated for each set. `handover.rs` adds the rules for levels other than a majority.

mod handover;

use std::collections::BTreeMap;

pub use self::handover::Backlog;
use super::Disk;
use crate::world::NodeId;

/// How many members of a set a quorum has.
pub const fn majority(members: usize) -> usize {
    members / 2 + 1
}

/// Whether the members that stay in a data centre must read the old set, when it goes from `now` replicas to `next`. A write at
/// `local_quorum` on A and B of three would otherwise be missing from C, once C is the only one left. Of two replicas, both have it.
pub const fn must_read_locally(now: usize, next: usize) -> bool {
    next < now && majority(now) < now
}

/// Why a change is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConfigurationError {
    /// A set without members, or with one twice.
    #[error("a replica set has at least one disk, and each of them once")]
    NoSet,
    /// Sets of different sizes.
    #[error("a replica set of {old} disks is to become one of {new}: its size is that of its keyspace's replication")]
    OtherSize {
        /// The members now.
        old: usize,
        /// The members wanted.
        new: usize,
    },
}

/// One epoch of a replica set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Configuration {
    epoch: u64,
    /// Those that answer reads. Ordered.
    serving: Vec<Disk>,
    /// Those that will; `None` when nothing changes. Ordered.
    next: Option<Vec<Disk>>,
    /// What serving members have yet to read.
    backlogs: BTreeMap<NodeId, Backlog>,
    /// The quorum in a next set of another size; a majority by default.
    next_quorum: Option<usize>,
    /// Whether this is the part of a set in one data centre.
    is_local: bool,
}

impl Configuration {
    /// The first epoch of a set.
    ///
    /// # Errors
    ///
    /// `NoSet`.
    pub fn founded(epoch: u64, members: Vec<Disk>) -> Result<Self, ConfigurationError> {
        Ok(Self::new(epoch, ordered(members)?, None))
    }

    fn new(epoch: u64, serving: Vec<Disk>, next: Option<Vec<Disk>>) -> Self {
        let next = next.filter(|next| *next != serving);
        Self { epoch, serving, next, backlogs: BTreeMap::new(), next_quorum: None, is_local: false }
    }

    /// Like [`Self::between`], for sets of any sizes.
    ///
    /// # Errors
    ///
    /// `NoSet`.
    pub fn joint(epoch: u64, serving: Vec<Disk>, next: Vec<Disk>) -> Result<Self, ConfigurationError> {
        Ok(Self::new(epoch, ordered(serving)?, Some(ordered(next)?)))
    }

    /// The same, for an operation whose level needs `quorum(size)` members of a next set of another size.
    #[must_use]
    pub fn with_next_quorum(self, quorum: impl FnOnce(usize) -> usize) -> Self {
        Self { next_quorum: self.next.as_ref().map(|next| quorum(next.len())), ..self }
    }

    /// The epoch in which `serving` answer reads and `next` are to take over; the same disks when nothing changes.
    ///
    /// # Errors
    ///
    /// `NoSet`, `OtherSize`.
    pub fn between(epoch: u64, serving: Vec<Disk>, next: Vec<Disk>) -> Result<Self, ConfigurationError> {
        let (serving, next) = (ordered(serving)?, ordered(next)?);
        if next.len() != serving.len() {
            return Err(ConfigurationError::OtherSize { old: serving.len(), new: next.len() });
        }
        Ok(Self::new(epoch, serving, Some(next)))
    }

    /// The next epoch, in which these members are to take over. The present members mean that the change is given up.
    ///
    /// # Errors
    ///
    /// `NoSet`, `OtherSize`.
    pub fn change_to(&self, members: Vec<Disk>) -> Result<Self, ConfigurationError> {
        Self::between(self.epoch + 1, self.serving.clone(), members)
    }

    /// The next epoch, in which the change is over; `None` while there is none, or some member is still filling. `is_filled`
    /// tells whether a member has read enough in this very epoch.
    pub fn completed(&self, is_filled: impl Fn(Disk) -> bool) -> Option<Self> {
        let next = self.next.clone().filter(|_| self.receivers().all(is_filled))?;
        Some(Self::new(self.epoch + 1, next, None))
    }

    /// The part of it on these nodes; `None` when none of them answers reads.
    pub fn among(&self, nodes: impl Fn(NodeId) -> bool) -> Option<Self> {
        let part = |disks: &[Disk]| disks.iter().copied().filter(|disk| nodes(disk.node)).collect::<Vec<_>>();
        let (serving, mut next) = (part(&self.serving), part(self.next()));
        if next.is_empty() {
            // Those who let go of the keys must not be the only ones that have a write: others are to have it by then.
            next = self.next().to_vec();
        }
        let backlogs = self.backlogs.iter().map(|(member, backlog)| (*member, backlog.among(&nodes))).collect();
        (!serving.is_empty()).then(|| Self { backlogs, is_local: true, ..Self::new(self.epoch, serving, Some(next)) })
    }

    /// Its number. A newer one has a higher.
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// How many disks a set has.
    pub fn size(&self) -> usize {
        self.serving.len()
    }

    /// Whether another set is to take over.
    pub fn is_changing(&self) -> bool {
        self.next.is_some()
    }

    /// Every member of either set, each once.
    pub fn members(&self) -> impl Iterator<Item = Disk> {
        self.serving.iter().copied().chain(self.filling())
    }

    /// The members of the new set that hold nothing yet of what the old one has.
    pub fn filling(&self) -> impl Iterator<Item = Disk> {
        self.next().iter().copied().filter(|disk| !self.serves(*disk))
    }

    /// The members that must read the old set before the change ends. When the set shrinks, those that stay must too: a write on
    /// C, D and E of five would otherwise be left on C alone.
    pub fn receivers(&self) -> impl Iterator<Item = Disk> {
        let shrinks = self.next().len() < self.serving.len();
        self.next().iter().copied().filter(move |disk| shrinks || !self.serves(*disk))
    }

    /// The members that answer reads.
    pub fn serving(&self) -> &[Disk] {
        &self.serving
    }

    /// Whether a disk answers reads.
    pub fn serves(&self, disk: Disk) -> bool {
        self.serving.binary_search(&disk).is_ok()
    }

    /// Whether a disk belongs to either set.
    pub fn has(&self, disk: Disk) -> bool {
        self.serves(disk) || self.next().binary_search(&disk).is_ok()
    }

    /// Whether a write that these disks have acknowledged in this epoch may be acknowledged to its client. `wanted` is the quorum
    /// that its level asks for.
    pub fn is_written(&self, acknowledged: impl Fn(Disk) -> bool, wanted: usize) -> bool {
        self.in_both(&acknowledged, wanted, self.next_quorum(wanted))
    }

    /// Whether these answers, all of this epoch, are enough to choose what a read returns.
    pub fn is_read(&self, answered: impl Fn(Disk) -> bool, wanted: usize) -> bool {
        count(&self.serving, &answered) >= wanted
    }

    /// Whether what a read at a quorum of `wanted` chose may be returned, because these disks have confirmed in this epoch that
    /// they hold it, or something newer. Nothing is held by every disk that was asked.
    pub fn is_held(&self, confirmed: impl Fn(Disk) -> bool, wanted: usize) -> bool {
        let members = self.serving.len();
        let holders = majority(members).max(members + 1 - wanted);
        let next = self.next().len();
        self.in_both(&confirmed, holders, if next == members { holders } else { majority(next) })
    }

    /// Whether a filling member that has read these disks in this epoch holds every write that was ever acknowledged: each was by
    /// a majority, so that one of so many must have it.
    pub fn is_filled(&self, read: impl Fn(Disk) -> bool) -> bool {
        let members = self.serving.len();
        count(&self.serving, &read) > members - majority(members)
    }

    /// The disk that speaks for a node: while one takes the place of another of the same node, the new one.
    pub fn disk_of(&self, node: NodeId) -> Option<Disk> {
        self.next().iter().chain(&self.serving).copied().find(|disk| disk.node == node)
    }

    /// What nodes have said, as said by their disks.
    pub fn by_nodes(&self, said: impl Fn(NodeId) -> bool) -> impl Fn(Disk) -> bool {
        move |disk| self.disk_of(disk.node) == Some(disk) && said(disk.node)
    }

    fn in_both(&self, said: &impl Fn(Disk) -> bool, wanted: usize, of_next: usize) -> bool {
        count(&self.serving, said) >= wanted && self.next.as_ref().is_none_or(|next| count(next, said) >= of_next)
    }

    /// The quorum in the next set of a level that needs `wanted` serving members.
    fn next_quorum(&self, wanted: usize) -> usize {
        let next = self.next().len();
        if next == self.serving.len() { wanted } else { self.next_quorum.unwrap_or(majority(next)) }
    }

    /// The members when the change is over, or now when there is none.
    fn next(&self) -> &[Disk] {
        self.next.as_ref().unwrap_or(&self.serving)
    }
}

fn count(disks: &[Disk], said: &impl Fn(Disk) -> bool) -> usize {
    disks.iter().filter(|disk| said(**disk)).count()
}

fn ordered(mut members: Vec<Disk>) -> Result<Vec<Disk>, ConfigurationError> {
    let given = members.len();
    members.sort_unstable();
    members.dedup();
    if members.is_empty() || members.len() != given { Err(ConfigurationError::NoSet) } else { Ok(members) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disks(numbers: &[u16]) -> Vec<Disk> {
        numbers.iter().map(|&number| Disk { node: NodeId(number), number: u64::from(number) }).collect()
    }

    fn among(numbers: &'static [u16]) -> impl Fn(Disk) -> bool {
        move |disk| numbers.contains(&disk.node.0)
    }

    #[test]
    fn a_change_needs_both_sets_and_ends_when_the_new_member_is_filled() {
        let stable = Configuration::founded(1, disks(&[1, 2, 3])).unwrap();
        assert!(!stable.is_changing() && stable.completed(|_| true).is_none());
        let changing = stable.change_to(disks(&[2, 3, 4])).unwrap();
        assert_eq!((changing.epoch(), changing.filling().collect::<Vec<_>>()), (2, disks(&[4])));
        assert!(!changing.is_written(among(&[1, 2]), 2), "the new set has only one of them");
        assert!(changing.is_written(among(&[2, 3]), 2) && changing.is_written(among(&[1, 2, 4]), 2));
        assert!(changing.is_read(among(&[1, 2]), 2) && !changing.is_read(among(&[3, 4]), 2));
        assert!(!changing.is_filled(among(&[1])) && changing.is_filled(among(&[1, 3])));
        assert_eq!(changing.completed(|_| false), None);
        let over = changing.completed(|_| true).unwrap();
        assert_eq!(
            (over.epoch(), over.is_changing(), over.members().collect::<Vec<_>>()),
            (3, false, disks(&[2, 3, 4]))
        );
    }

    #[test]
    fn a_change_may_be_given_up_or_turned_to_another_set_of_the_same_size() {
        let stable = Configuration::founded(7, disks(&[1, 2, 3])).unwrap();
        let changing = stable.change_to(disks(&[2, 3, 4])).unwrap();
        assert!(!changing.change_to(disks(&[3, 2, 1])).unwrap().is_changing());
        assert!(changing.change_to(disks(&[2, 3, 5])).unwrap().has(disks(&[5])[0]));
        assert_eq!(stable.change_to(disks(&[1, 2])), Err(ConfigurationError::OtherSize { old: 3, new: 2 }));
        assert_eq!(stable.change_to(disks(&[1, 2, 2])), Err(ConfigurationError::NoSet));
        assert_eq!(Configuration::founded(1, Vec::new()), Err(ConfigurationError::NoSet));
    }

    #[test]
    fn a_node_speaks_for_its_new_disk_and_no_more_for_its_old_one() {
        let [old, new] = [1, 9].map(|number| Disk { node: NodeId(1), number });
        let others = disks(&[2, 3]);
        let replaced =
            Configuration::between(4, [&[old], &others[..]].concat(), [&[new], &others[..]].concat()).unwrap();
        assert_eq!(replaced.disk_of(NodeId(1)), Some(new));
        let written = |nodes: &'static [u16]| replaced.is_written(replaced.by_nodes(|node| nodes.contains(&node.0)), 2);
        assert!(!written(&[1, 2]) && written(&[2, 3]), "what the new disk has acknowledged counts for nothing alone");
    }

    #[test]
    fn a_part_of_a_change_wants_a_majority_of_both_its_parts() {
        let moving = Configuration::between(3, disks(&[1, 2, 3, 7]), disks(&[1, 4, 5, 6])).unwrap();
        let near = moving.among(|node| node.0 < 6).unwrap();
        assert_eq!((near.size(), near.is_changing()), (3, true));
        assert!(near.is_written(among(&[1, 2, 4]), 2) && !near.is_written(among(&[2, 3, 4]), 2));
        let leaves = moving.among(|node| node.0 == 7).unwrap();
        assert!(!leaves.is_written(among(&[7]), 1), "it alone would take the write along");
        assert!(leaves.is_written(among(&[7, 1, 4, 5]), 1));
        assert_eq!(moving.among(|node| node.0 == 6), None, "it is only being filled");
    }

    #[test]
    fn what_was_written_to_one_replica_of_four_is_confirmed_by_more_than_a_read_asked() {
        let set = Configuration::founded(1, disks(&[1, 2, 3, 4])).unwrap();
        assert!(!set.is_held(among(&[1, 2]), 2) && set.is_held(among(&[1, 2, 3]), 2));
        assert!(!set.is_filled(among(&[1])) && set.is_filled(among(&[1, 2])));
    }
}
