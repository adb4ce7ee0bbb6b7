title: a replica that has nothing of a key is not repaired
origin: Olric, pull request 236 (a copy that answers "not found" was left out of read repair)
mechanism: >-
  After a read the replicas that hold an older version are brought up to date, and one that has never heard of the key is not: there is
  no stamp to compare. A replica that missed the only write of a key (it was cut off, or its disk was replaced) stays without it, however
  often the key is read, as long as the others are the first to answer. Reads at level `one` that it answers find no value, and the key
  is gone when the others are.
check: a replica that answered a read with less than the newest version gets it
campaign: storm fuzz
edits:
  - item: ReadOperation::repair_of
    replace: |-
      let has_it = |row: &ReadRow| held.as_ref().is_some_and(|held| held.covers(row));
    with: |-
      let has_it = |row: &ReadRow| held.as_ref().is_none_or(|held| held.covers(row));
