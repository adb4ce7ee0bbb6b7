title: who is refused a slot takes one for ever
origin: >-
  From memory, the like: counters of requests or bytes in flight that were not given back on the path of the
  refusal (Cassandra's native transport limits), so that a node stayed overloaded after the load had gone.
mechanism: >-
  A request that finds all slots taken is refused, but was counted, and nobody counts it off again. After a burst
  in which as many requests were refused as there are slots (4,096 of clients, 16,384 of coordinators), the node
  refuses every request as overloaded, although it has nothing to do, until it is started again.
check: >-
  a node that was overloaded serves again when the load has gone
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
