//! One epoch of a replica set: its members, the change in progress, and its quorum rules.
//!
//! ```text
//!               stable {A B C} ──change_to {B C D}──▶ {A B C} ─▶ {B C D} ──completed──▶ stable {B C D}
//!                                                       │ ▲
//!                                     change_to another set, or back to {A B C}: a new epoch, streaming restarts
//! ```
//!
//! The sets differ in size while the replication factor changes, and so may their parts in one data centre ([`Configuration::among`]).
//! A consistency level is evaluated for each set. `handover.rs` adds the rules for levels other than a majority.

mod handover;

use std::collections::BTreeMap;

use smallvec::SmallVec;
use stormglass_world::NodeId;

pub use self::handover::Backlog;
use super::Disk;

/// The size of a majority quorum.
pub const fn majority(members: usize) -> usize {
    members / 2 + 1
}

/// Whether the members that stay in a data centre must read the old set when it shrinks from `now` replicas to `next`. Otherwise a
/// `local_quorum` write on A and B of three would be lost once only C is left. With two replicas, both have the write.
pub const fn must_read_locally(now: usize, next: usize) -> bool {
    next < now && majority(now) < now
}

/// Every request builds its configuration, so the usual sets need no allocation.
pub(crate) type Disks = SmallVec<Disk, 5>;

/// Why a change is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConfigurationError {
    /// The set is empty or contains a duplicate.
    #[error("a replica set needs at least one disk and no duplicates")]
    NoSet,
    /// The sets differ in size.
    #[error(
        "cannot change a replica set from {old} to {new} disks: its size must equal the keyspace's replication \
         factor"
    )]
    OtherSize {
        /// The current size.
        old: usize,
        /// The requested size.
        new: usize,
    },
}

/// One epoch of a replica set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Configuration {
    epoch: u64,
    /// The disks that serve reads, sorted.
    serving: Disks,
    /// The disks that will take over, sorted; `None` if no change is in progress.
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
        Self::stable(epoch, members.into())
    }

    pub(crate) fn stable(epoch: u64, members: Disks) -> Result<Self, ConfigurationError> {
        Ok(Self::new(epoch, ordered(members)?, None))
    }

    fn new(epoch: u64, serving: Disks, next: Option<Disks>) -> Self {
        let next = next.filter(|next| *next != serving).map(Disks::into_vec);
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

    /// Sets the quorum that the operation's consistency level needs in a next set of a different size.
    #[must_use]
    pub fn with_next_quorum(self, quorum: impl FnOnce(usize) -> usize) -> Self {
        Self { next_quorum: self.next.as_ref().map(|next| quorum(next.len())), ..self }
    }

    /// An epoch in which `serving` serve reads and `next` will take over. Equal sets mean that nothing changes.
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

    /// The next epoch, in which these members will take over. Passing the serving members aborts the change.
    ///
    /// # Errors
    ///
    /// `NoSet`, `OtherSize`.
    pub fn change_to(&self, members: Vec<Disk>) -> Result<Self, ConfigurationError> {
        Self::between(self.epoch + 1, self.serving.to_vec(), members)
    }

    /// The next epoch, with the change completed; `None` if there is no change or a receiver is still streaming. `is_filled`
    /// returns whether a member has read enough in this epoch.
    pub fn completed(&self, is_filled: impl Fn(Disk) -> bool) -> Option<Self> {
        let next = self.next.clone().filter(|_| self.receivers().all(is_filled))?;
        Some(Self::new(self.epoch + 1, next.into(), None))
    }

    /// Whether both differ at most in their epoch.
    pub fn has_same_members(&self, other: &Self) -> bool {
        (&self.serving, &self.next, &self.backlogs) == (&other.serving, &other.next, &other.backlogs)
    }

    /// Restricts the set to these nodes; `None` if none of them serves reads.
    pub fn among(&self, nodes: impl Fn(NodeId) -> bool) -> Option<Self> {
        let part = |disks: &[Disk]| disks.iter().copied().filter(|disk| nodes(disk.node)).collect::<Disks>();
        let (serving, mut next) = (part(&self.serving), part(self.next()));
        if next.is_empty() {
            // A write must not end up only on nodes that are giving up the keys, so use the whole next set.
            next = self.next().into();
        }
        let backlogs = self.backlogs.iter().map(|(member, backlog)| (*member, backlog.among(&nodes))).collect();
        (!serving.is_empty()).then(|| Self { backlogs, is_local: true, ..Self::new(self.epoch, serving, Some(next)) })
    }

    /// The epoch number, which increases with every change.
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// The number of serving disks.
    pub fn size(&self) -> usize {
        self.serving.len()
    }

    /// Whether a change is in progress.
    pub fn is_changing(&self) -> bool {
        self.next.is_some()
    }

    /// Every member of either set, each once.
    pub fn members(&self) -> impl Iterator<Item = Disk> {
        self.serving.iter().copied().chain(self.filling())
    }

    /// The members of the new set that are not in the old one, and must stream its data.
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
    #[inline]
    pub fn serves(&self, disk: Disk) -> bool {
        self.serving.binary_search(&disk).is_ok()
    }

    /// Whether a disk belongs to either set.
    pub fn has(&self, disk: Disk) -> bool {
        self.serves(disk) || self.next().binary_search(&disk).is_ok()
    }

    /// Whether these acknowledgements, all from this epoch, complete a write. `wanted` is the quorum that its consistency level
    /// requires.
    pub fn is_written(&self, acknowledged: impl Fn(Disk) -> bool, wanted: usize) -> bool {
        self.in_both(&acknowledged, wanted, self.next_quorum(wanted))
    }

    /// Whether these responses, all from this epoch, are enough to choose a read's result.
    pub fn is_read(&self, answered: impl Fn(Disk) -> bool, wanted: usize) -> bool {
        count(&self.serving, &answered) >= wanted
    }

    /// Whether the result of a read with quorum `wanted` may be returned, given the disks that confirmed in this epoch that they hold
    /// it or a newer version. For an absent row, every disk that responded counts as a holder.
    pub fn is_held(&self, confirmed: impl Fn(Disk) -> bool, wanted: usize) -> bool {
        let members = self.serving.len();
        let holders = majority(members).max(members + 1 - wanted);
        let next = self.next().len();
        self.in_both(&confirmed, holders, if next == members { holders } else { majority(next) })
    }

    /// Whether a receiver that has read these disks in this epoch holds every write acknowledged by a majority: the disks read must
    /// intersect every majority.
    pub fn is_filled(&self, read: impl Fn(Disk) -> bool) -> bool {
        let members = self.serving.len();
        count(&self.serving, &read) > members - majority(members)
    }

    /// The disk that represents a node. During a disk replacement, this is the new one.
    #[inline]
    pub fn disk_of(&self, node: NodeId) -> Option<Disk> {
        self.next().iter().chain(&self.serving).copied().find(|disk| disk.node == node)
    }

    /// Converts a predicate on nodes into one on the disks that represent them.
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

    /// The members after the change, or the current ones if there is none.
    #[inline]
    fn next(&self) -> &[Disk] {
        self.next.as_deref().unwrap_or(&self.serving)
    }
}

fn count(disks: &[Disk], said: &impl Fn(Disk) -> bool) -> usize {
    disks.iter().filter(|disk| said(**disk)).count()
}

fn ordered(members: impl Into<Disks>) -> Result<Disks, ConfigurationError> {
    let mut members = members.into();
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
    fn a_node_counts_for_its_new_disk_and_not_for_its_old_one() {
        let [old, new] = [1, 9].map(|number| Disk { node: NodeId(1), number });
        let others = disks(&[2, 3]);
        let replaced =
            Configuration::between(4, [&[old], &others[..]].concat(), [&[new], &others[..]].concat()).unwrap();
        assert_eq!(replaced.disk_of(NodeId(1)), Some(new));
        let written = |nodes: &'static [u16]| replaced.is_written(replaced.by_nodes(|node| nodes.contains(&node.0)), 2);
        assert!(!written(&[1, 2]) && written(&[2, 3]), "an acknowledgement from the new disk alone does not count");
    }

    #[test]
    fn a_part_of_a_change_wants_a_majority_of_both_its_parts() {
        let moving = Configuration::between(3, disks(&[1, 2, 3, 7]), disks(&[1, 4, 5, 6])).unwrap();
        let near = moving.among(|node| node.0 < 6).unwrap();
        assert_eq!((near.size(), near.is_changing()), (3, true));
        assert!(near.is_written(among(&[1, 2, 4]), 2) && !near.is_written(among(&[2, 3, 4]), 2));
        let leaves = moving.among(|node| node.0 == 7).unwrap();
        assert!(!leaves.is_written(among(&[7]), 1), "the write would leave with the outgoing replica");
        assert!(leaves.is_written(among(&[7, 1, 4, 5]), 1));
        assert_eq!(moving.among(|node| node.0 == 6), None, "it is still being rebuilt");
    }

    #[test]
    fn what_was_written_to_one_replica_of_four_is_confirmed_by_more_than_a_read_asked() {
        let set = Configuration::founded(1, disks(&[1, 2, 3, 4])).unwrap();
        assert!(!set.is_held(among(&[1, 2]), 2) && set.is_held(among(&[1, 2, 3]), 2));
        assert!(!set.is_filled(among(&[1])) && set.is_filled(among(&[1, 2])));
    }
}
