title: the next repair page skips its first row
origin: >-
  this design: anti-entropy repair and tombstone GC
mechanism: >-
  Repair resumes after the key at which the last page ended, so one row per page is never compared.
check: unhealed
campaign: storm fuzz scenarios/repair-anti-entropy.yaml
edits:
  - item: Replica::rows_of
    replace: |-
      let keys = keys_of(self.placement.keyspace(), partition, &range.from, &range.until);
    with: |-
      let from = if range.from.is_empty() { range.from.clone() } else { [&range.from[..], &[0]].concat().into() };
      let keys = keys_of(self.placement.keyspace(), partition, &from, &range.until);
