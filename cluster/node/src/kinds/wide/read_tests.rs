//! Tests for merging the pages of replicas that disagree.

use super::super::merge::NodePage;
use super::*;
use crate::cells::{Address, Family, Rows};
use crate::metadata::{Kind, partitioner_of};
use crate::ring::Arrangement;
use crate::versioning::Stamp;

fn key(row: &str, timestamp: u64) -> Bytes {
    Address { row: row.to_string().into(), family: "f".into(), qualifier: "q".into(), timestamp }.key()
}

/// Cells of one row by timestamp and write time; a cell without a value is a tombstone.
fn page(cells: &[(u64, u64, bool)], complete_until: Option<Bytes>) -> NodePage {
    let row = |(timestamp, time, has_value): &(u64, u64, bool)| {
        let value = has_value.then(|| Bytes::from(timestamp.to_string()));
        let row = Row { stamp: Stamp { time: *time, node: NodeId(1) }, value };
        (key("r", *timestamp), (row.clone(), row.encode()))
    };
    NodePage { rows: cells.iter().map(row).collect(), complete_until, cost: CellsCost::default() }
}

fn layout(versions: Option<u32>, splits: &[&str]) -> Layout {
    let families = [("f".to_string(), Family { versions, age_micros: None })].into();
    Layout { families, splits: splits.iter().map(ToString::to_string).collect() }
}

fn placement(layout: Layout) -> Placement {
    let placement = Placement::new(1, &[NodeId(1), NodeId(2), NodeId(3)], 3, 8).unwrap();
    placement.of_keyspace(9, 3).unwrap().partitioned_by(partitioner_of(&Kind::Wide(layout), None))
}

/// The timestamps that a reader gets, and whether another page is needed.
fn read(selection: &Selection, pages: [NodePage; 2], limit: usize) -> (Vec<String>, Option<Resume>, bool) {
    let (placement, layout) = (placement(layout(None, &[])), layout(None, &[]));
    let through = Through { placement: &placement, level: Level::Quorum, node: NodeId(1) };
    let retention = Retention { layout, history: Vec::new() };
    let picker = || Picker::new(selection, &retention, 99, false);
    let pages: BTreeMap<NodeId, NodePage> = (1..).map(NodeId).zip(pages).collect();
    let Answers { cells, next, is_short, .. } = merge(through, &pages, &stops(&pages, picker), picker(), limit);
    let told = cells.iter().map(|cell| match cell {
        Merged::Agreed(_, value) => String::from_utf8(value.to_vec()).unwrap(),
        Merged::Differs(key, _) => format!("{}?", Address::of_key(key).unwrap().timestamp),
        Merged::Hides(key, _) => format!("{}†", Address::of_key(key).unwrap().timestamp),
    });
    (told.collect(), next, is_short)
}

fn latest(count: u32) -> Selection {
    Selection { latest: count, ..Selection::of(&Rows::One("r".into()), &[]) }
}

#[test]
fn what_only_one_of_two_holds_is_read_again() {
    let pages = [page(&[(9, 9, true), (8, 8, true)], None), page(&[(8, 8, true), (7, 7, true)], None)];
    assert_eq!(read(&latest(0), pages, 9), (vec!["9?".into(), "8".into(), "7?".into()], None, false));
}

#[test]
fn a_cell_of_a_moving_partition_is_read_again_unless_both_replica_sets_hold_it() {
    let members = [1, 2, 3, 4].map(NodeId);
    let stable = Placement::new(1, &members, 3, 8).unwrap();
    let partition = stable.partition_of(&key("r", 9));
    let before = stable.replicas(partition).to_vec();
    let receiver = members.into_iter().find(|node| !before.contains(node)).unwrap();
    let placement =
        stable.arranged(Arrangement { moving: [(partition, receiver)].into(), ..Arrangement::default() }).unwrap();
    let (staying, leaving): (Vec<NodeId>, Vec<NodeId>) =
        before.iter().partition(|node| placement.next_replicas(partition).contains(node));
    let merged = |holders: [NodeId; 2]| {
        let through = Through { placement: &placement, level: Level::Quorum, node: NodeId(1) };
        let retention = Retention { layout: layout(None, &[]), history: Vec::new() };
        let pages = holders.map(|node| (node, page(&[(9, 9, true)], None))).into();
        merge(through, &pages, &BTreeMap::new(), Picker::new(&latest(0), &retention, 99, false), 9).cells
    };
    assert_eq!(merged([staying[0], staying[1]]), [Merged::Agreed(key("r", 9), "9".into())]);
    assert_eq!(merged([staying[0], leaving[0]]), [Merged::Differs(key("r", 9), Stamp { time: 9, node: NodeId(1) })]);
}

#[test]
fn a_replica_that_sent_too_few_because_it_does_not_know_of_a_deletion_is_asked_again() {
    let knows = page(&[(9, 20, false), (8, 8, true)], None);
    let does_not = page(&[(9, 9, true)], None);
    let (told, _, is_short) = read(&latest(1), [knows.clone(), does_not.clone()], 9);
    assert_eq!((told, is_short), (vec!["9†".into(), "8?".into()], true));
    let whole = page(&[(9, 9, true), (8, 8, true)], None);
    assert!(!read(&latest(0), [knows.clone(), whole], 9).2);
    let both = [knows.clone(), knows];
    assert_eq!(read(&latest(1), both, 9), (vec!["8".into()], None, false));
}

#[test]
fn a_page_ends_where_the_first_answer_does_and_says_how_many_cells_of_the_column_were_seen() {
    let cut = page(&[(9, 9, true), (8, 8, true)], Some(key("r", 7)));
    let longer = page(&[(9, 9, true), (8, 8, true), (7, 7, true)], None);
    let (told, next, is_short) = read(&latest(3), [cut, longer.clone()], 9);
    assert_eq!((told.len(), is_short), (2, false));
    assert_eq!(next, Some(Resume { key: key("r", 7), newer: 2, taken: 2 }));
    let (told, next, _) = read(&latest(3), [longer.clone(), longer], 1);
    assert_eq!((told, next), (vec!["9".into()], Some(Resume { key: key("r", 8), newer: 1, taken: 1 })));
}

#[test]
fn a_row_is_in_one_partition_and_a_range_of_ordered_rows_in_few() {
    let hashed = placement(layout(None, &[]));
    let row = Selection::of(&Rows::One("r".into()), &[]);
    let section = Section::first_of(&hashed, &layout(None, &[]), &row);
    assert_eq!((section.partition, section.next), (Some(hashed.partition_of(&key("r", 1))), None));
    let range = Selection::of(&Rows::Between("b".into(), "r".into()), &[]);
    assert_eq!(Section::first_of(&hashed, &layout(None, &[]), &range).partition, None);

    let ordered = placement(layout(None, &["g", "p"]));
    let section = Section::first_of(&ordered, &layout(None, &["g", "p"]), &range);
    assert_eq!((section.partition, section.next.as_deref()), (Some(PartitionId(0)), Some(&b"g"[..])));
    assert_eq!((&section.selection.from[..], &section.selection.until[..]), (&b"b"[..], &b"g"[..]));
    let back = Section::first_of(&ordered, &layout(None, &["g", "p"]), &Selection { backwards: true, ..range });
    assert_eq!((back.partition, back.next.as_deref()), (Some(PartitionId(5)), Some(&b"p"[..])));
    assert_eq!((&back.selection.from[..], &back.selection.until[..]), (&b"p"[..], &b"r"[..]));
}

#[test]
fn a_reverse_page_that_ended_within_a_row_finishes_that_row_first() {
    let (placement, layout) = (placement(layout(None, &[])), layout(None, &[]));
    let resume = Resume { key: key("m", 7), newer: 2, taken: 1 };
    let range = Selection { backwards: true, ..Selection::of(&Rows::Between("b".into(), "r".into()), &[]) };
    let section = Section::first_of(&placement, &layout, &range.after(resume.clone()));
    let row = Selection::of(&Rows::One("m".into()), &[]);
    assert_eq!(section.selection, row.clone().after(resume.clone()));
    assert_eq!((section.partition, section.next), (Some(placement.partition_of(&resume.key)), Some(row.from.clone())));

    let reversed = Selection { backwards: true, ..row.clone() }.after(resume.clone());
    assert_eq!((reversed.from, reversed.until), (resume.key, row.until), "a single row pages forwards");
}
