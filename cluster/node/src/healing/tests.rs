//! Tests of the self-healing decisions.
//!
//! Real nodes are tested in `tests/corruption.rs`.

use super::*;
use crate::replica::rebuild::rebuilt;
use crate::versioning::{Actor, ReadRow, Siblings, VersionVector};

#[test]
fn a_range_is_split_at_partitions_and_skips_unused_prefixes() {
    let layout = BTreeMap::from([(0, Content::System), (1, Content::Rows(1)), (9, Content::IndexEntries(1))]);
    let key = |prefix, partition| Some(Bytes::from(vec![0, 0, 0, prefix, 0, partition]));
    let of = |key: &[u8]| region(key, &layout, 4);
    assert_eq!(of(&[]), (Some((Content::System, PartitionId(0))), key(0, 1)));
    assert_eq!(of(&[0, 0, 0, 0, 0, 1]), (None, key(1, 0)));
    assert_eq!(of(&[0, 0, 0, 1, 0, 3, 7]), (Some((Content::Rows(1), PartitionId(3))), key(1, 4)));
    assert_eq!(of(&[0, 0, 0, 1, 0, 4]), (None, key(9, 0)));
    assert_eq!(of(&[128]), (None, None));
    assert_eq!(region(&[0, 0, 0, 1, 255, 255], &layout, 65_536).1, key(2, 0));
}

#[test]
fn the_sources_suffice_only_if_they_intersect_every_majority() {
    let suffice = |size: u16, replaced: u16| {
        let disks = |new| (1..=size).map(|node| Disk { node: NodeId(node), number: u64::from(node == new) }).collect();
        let (nodes, suffice) = sources(&Configuration::between(1, disks(0), disks(replaced)).unwrap(), NodeId(1));
        (nodes.len(), suffice)
    };
    assert_eq!([suffice(1, 0), suffice(2, 0), suffice(3, 0)], [(0, false), (1, true), (2, true)]);
    assert_eq!([suffice(3, 2), suffice(5, 2)], [(1, false), (3, true)]);
}

#[test]
fn a_salvaged_value_returns_only_above_the_watermark() {
    let row = |times: &[u8]| {
        let mut siblings = Siblings::default();
        for time in times {
            let actor = Actor { node: NodeId(u16::from(*time)), disk: 0, life: 0 };
            siblings.update(&VersionVector::default(), Some(vec![*time].into()), (actor, u64::from(*time))).unwrap();
        }
        ReadRow::of_siblings(siblings)
    };
    let values =
        |copies, salvaged| rebuilt(copies, Some(salvaged), 5).map(|row| row.siblings.unwrap().values().concat());
    assert_eq!(values(vec![], row(&[3])), None);
    assert_eq!(values(vec![], row(&[3, 7])), Some(vec![7]));
    assert_eq!(values(vec![row(&[2]), row(&[2, 8])], row(&[3, 7])), Some(vec![8, 7, 2]));
}
