title: an expired value counts as present for a precondition
origin: YugabyteDB, issues 84 and 108 (`SET NX` fails for ever on a key that has expired)
mechanism: >-
  Whether a key is there is asked by its newest version being a value, not by the value being still good. A read says that the key has
  none, and a batch that demands its absence is refused, until a merge happens to drop the expired value. A lock that is taken with
  `put_until` on the condition that nobody has it can be taken once; when its holder dies, nobody gets it again.
check: a precondition and a read agree on whether a key has a value
campaign: storm crashes
edits:
  - item: key_state
    replace: |-
      let value = found.and_then(|version| value_of(version, || core.world.clock().wall())).map(|(_, sequence)| sequence);
    with: |-
      let value = found.filter(|version| version.value.is_some()).map(|version| version.sequence);
