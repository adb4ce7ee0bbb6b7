title: an out-of-order sibling gets a dot that its replica has already passed
origin: >-
  this design: concurrent writes are all kept as siblings
mechanism: >-
  A new value's dot is the coordinator's time, even if the replica has issued a later one. Other replicas treat the
  value as superseded, and the next merge deletes it everywhere. An acknowledged write disappears without being
  overwritten.
check: acknowledged sibling lost
campaign: storm fuzz swarm
edits:
  - item: Siblings::update
    replace: |-
      *last = time.max(*last + 1);
      let dot = (actor, *last);
    with: |-
      *last = time.max(*last);
      let dot = (actor, time);
