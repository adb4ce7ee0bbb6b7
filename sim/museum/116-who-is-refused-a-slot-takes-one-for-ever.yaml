title: a rejected request leaks its slot
origin: >-
  Similar, from memory: counters of requests or bytes in flight that were not released on the rejection path
  (Cassandra's native transport limits), so that a node stayed overloaded after the load had gone.
mechanism: >-
  A request that finds all slots taken is rejected but stays counted. After as many rejections as there are slots,
  the idle node rejects every request as overloaded until it restarts.
check: an overloaded node recovers when the load ends
campaign: storm fuzz swarm
edits:
  - item: Slots::take_if_free
    replace: |-
      self.0.slots.fetch_sub(1, SeqCst);
    with: |-
      self.0.bytes.fetch_add(bytes, SeqCst);
