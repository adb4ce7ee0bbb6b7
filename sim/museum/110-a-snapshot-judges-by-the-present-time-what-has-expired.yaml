title: a snapshot judges by the present time what has expired
origin: >-
  Our own design invites it: the line next door, in the plain read, asks the clock. From memory, the like: expiry
  judged by each node's or each call's own clock in Cassandra and Redis, so that two reads of one state differ.
mechanism: >-
  A point read at a snapshot compares a value's expiry with the clock instead of with the snapshot's own time. A
  value that expires while the snapshot lives is there at the first read and gone at the second; an ordered read
  at the same snapshot still shows it.
check: >-
  what a snapshot shows does not change while it lives, and point reads and scans of it agree
campaign: not known
edits:
  - item: Db::get_at
    replace: |-
      let value = found.and_then(|version| read::value_of(version, || snapshot.wall()));
    with: |-
      let value = found.and_then(|version| read::value_of(version, || self.core.world.clock().wall()));
