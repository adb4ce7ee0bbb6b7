title: the next page begins behind its first row
origin: >-
  our own design: repair, and how deletions leave the disk
mechanism: >-
  A comparison goes on behind the key at which the last page ended, so that one row of each page is compared with nobody.
check: unhealed
campaign: storm fuzz scenarios/what-a-node-has-missed-it-gets-without-being-read.yaml
edits:
  - item: Replica::rows_of
    replace: |-
      let keys = keys_of(self.placement.keyspace(), partition, &range.from, &range.until);
    with: |-
      let from = if range.from.is_empty() { range.from.clone() } else { [&range.from[..], &[0]].concat().into() };
      let keys = keys_of(self.placement.keyspace(), partition, &from, &range.until);
