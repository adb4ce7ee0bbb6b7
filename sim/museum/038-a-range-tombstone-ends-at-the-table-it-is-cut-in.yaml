title: a range tombstone is truncated at a table boundary
origin: >-
  RocksDB HISTORY: range tombstones that span several output files lost their rest
mechanism: >-
  When a compaction starts a new table inside a range tombstone, the remainder starts at the tombstone's end, so it
  covers nothing and is dropped.
check: >-
  no resurrection: reads after compaction
campaign: storm crashes
edits:
  - item: Writer::end_tombstones_at
    replace: |-
      rest.push(RangeTombstone { start: piece.end.clone(), ..tombstone.clone() });
    with: |-
      rest.push(RangeTombstone { start: tombstone.end.clone(), ..tombstone.clone() });
