title: a precondition ignores earlier writes in its commit group
origin: >-
  Etcd and others: compare-and-set that is checked against a state other than the one it is applied to
mechanism: >-
  Two batches in one group require the same state of a key and change it. Both are checked against the state before the
  group, so both pass and the second overwrites the first.
check: lost writes; linearizable
campaign: storm run over the library
edits:
  - item: Written::state
    replace: |-
      let point = self.keys.get(key).copied().unwrap_or(before);
    with: |-
      let point = before;
