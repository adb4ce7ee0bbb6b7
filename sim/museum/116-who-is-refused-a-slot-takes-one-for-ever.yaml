title: a rejected request leaks its slot
origin: >-
  Similar, from memory: counters of requests or bytes in flight that were not released on the rejection path
  (Cassandra's native transport limits), so that a node stayed overloaded after the load had gone.
mechanism: >-
  A request that finds all slots taken is rejected but stays counted. After as many rejections as there are slots (4,096
  for clients, 16,384 for coordinators), the idle node rejects every request as overloaded until it restarts.
check: an overloaded node recovers when the load ends
campaign: not known
edits:
  - item: Slots::take_with
    replace: |-
      let slot = Slot { taken: self.taken.clone(), bytes };
    with: ""
  - item: Slots::take_with
    replace: |-
      (is_free && (before == 0 || before.saturating_add(bytes) <= self.bytes_most)).then_some(slot)
    with: |-
      (is_free && (before == 0 || before.saturating_add(bytes) <= self.bytes_most))
          .then(|| Slot { taken: self.taken.clone(), bytes })
