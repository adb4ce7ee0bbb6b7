title: a precondition does not see what the group before it writes
origin: >-
  Etcd and others: compare-and-set that is checked against a state other than the one it is applied to
mechanism: >-
  Two batches of one group demand the same state of a key and change it. Both are held against the state before
  the group, so both pass, and the second undoes the first.
check: lost writes; linearizable
campaign: storm run over the library
edits:
  - item: Written::state
    replace: |-
      let point = self.keys.get(key).or_else(|| before.keys.get(key)).copied().unwrap_or_default();
    with: |-
      let point = before.keys.get(key).or_else(|| self.keys.get(key)).copied().unwrap_or_default();
