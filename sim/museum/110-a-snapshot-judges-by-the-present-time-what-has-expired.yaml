title: a snapshot read evaluates expiry at the current time
origin: >-
  A risk in this design: the adjacent plain read uses the clock. Similar, from memory: expiry judged by each node's or
  each call's own clock in Cassandra and Redis, so that two reads of one state differ.
mechanism: >-
  A point read at a snapshot compares the expiry with the clock instead of the snapshot's time. A value that expires
  while the snapshot is live disappears between two reads, while a scan of the same snapshot still returns it.
check: a live snapshot's contents do not change, and point reads and scans of it agree
campaign: not known
edits:
  - item: Handle::finish_get_at
    replace: |-
      let value = found.and_then(|version| read::value_of(version, || snapshot.wall()));
    with: |-
      let value = found.and_then(|version| read::value_of(version, || self.core.world.clock().wall()));
