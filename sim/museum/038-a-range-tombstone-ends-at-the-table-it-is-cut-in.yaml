title: a range tombstone ends with the table that it is cut in
origin: >-
  RocksDB HISTORY: range tombstones that span several output files lost their rest
mechanism: >-
  Where a merge begins its next table in the middle of a range tombstone, the part for the next table begins at
  its end: it covers nothing and is dropped.
check: >-
  no resurrection: reads after compaction
campaign: storm crashes
edits:
  - item: Writer::end_tombstones_at
    replace: |-
      rest.push(RangeTombstone { start: piece.end.clone(), ..tombstone.clone() });
    with: |-
      rest.push(RangeTombstone { start: tombstone.end.clone(), ..tombstone.clone() });
