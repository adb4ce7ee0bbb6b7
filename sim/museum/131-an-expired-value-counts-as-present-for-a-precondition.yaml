title: an expired value counts as present for a precondition
origin: YugabyteDB, issues 84 and 108 (`SET NX` always fails on a key that has expired)
mechanism: >-
  A precondition checks whether the newest version is a value, but not whether it has expired. A read finds no value,
  yet a batch that requires absence is rejected until a compaction drops it. A lock taken with `put_until` and an
  absence condition cannot be acquired again after its holder dies.
check: a precondition and a read agree on whether a key has a value
campaign: storm crashes
edits:
  - item: state_of
    replace: |-
      value_of(version, || core.world.clock().wall()).map(|(_, sequence)| sequence)
    with: |-
      version.value.map(|_| version.sequence)
