title: an older range deletion is taken for the newest
origin: >-
  From memory, the like: several bugs of RocksDB's DeleteRange, where overlapping range tombstones were ordered by
  key where order by sequence was needed. Our own design invites it: everywhere else they are sorted by key.
mechanism: >-
  Range tombstones of a memtable are put into its tree by start instead of by sequence, and a lookup takes the
  last of a node for the newest. Delete a..d, delete c..m, put k, delete b..m, all in one memtable: the node of
  c..m holds the last deletion before the second, the lookup answers with the second, and k is there again until
  the memtable is flushed.
check: >-
  a key that a range deletion covers is gone until it is written again
campaign: not known
edits:
  - item: SegmentTree::new
    replace: |-
      ascending.sort_unstable_by_key(|tombstone| tombstone.sequence);
    with: |-
      ascending.sort_unstable();
