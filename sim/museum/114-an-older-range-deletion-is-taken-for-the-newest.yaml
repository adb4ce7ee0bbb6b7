title: an older range deletion is treated as the newest
origin: >-
  Similar, from memory: several bugs of RocksDB's DeleteRange, where overlapping range tombstones were ordered by key
  where order by sequence was needed. A risk in this design: everywhere else they are sorted by key.
mechanism: >-
  A memtable's range tombstones are inserted into its tree by start key instead of sequence number, and a lookup treats
  a node's last one as the newest. Delete a..d, delete c..m, put k, delete b..m in one memtable: the lookup returns the
  second deletion instead of the last, and k is visible until the flush.
check: >-
  a key that a range deletion covers is gone until it is written again
campaign: not known
edits:
  - item: SegmentTree::new
    replace: |-
      ascending.sort_unstable_by_key(|tombstone| tombstone.sequence);
    with: |-
      ascending.sort_unstable();
