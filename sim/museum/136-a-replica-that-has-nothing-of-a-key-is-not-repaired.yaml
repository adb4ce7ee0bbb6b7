title: read repair skips a replica that lacks the key
origin: Olric, pull request 236 (a copy that answers "not found" was left out of read repair)
mechanism: >-
  Read repair updates replicas with an older version, but not those with no row and so no timestamp to compare. A
  replica that missed a key's only write (partition, replaced disk) never gets it while the others respond first. Its
  reads at `one` find no value, and the key is lost if the others are.
check: read repair updates every replica that returned a stale version
campaign: storm fuzz scenarios/repair-read-missing-key.yaml
edits:
  - item: ReadOperation::repair_of
    replace: |-
      let has_it = |row: &ReadRow| held.as_ref().is_some_and(|held| held.covers(row));
    with: |-
      let has_it = |row: &ReadRow| held.as_ref().is_none_or(|held| held.covers(row));
