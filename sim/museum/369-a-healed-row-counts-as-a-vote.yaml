title: a healed row counts as a vote
origin: >-
  this project: found by a generated scenario with transactions and bit rot
mechanism: >-
  The other replicas accepted the row after the fence, and this one has promised its partition to a higher ballot since.
check: "invariant: a row that arrived below a partition promise is no vote"
campaign: storm fuzz swarm
edits:
  - item: Replica::complete
    replace: |-
      self.with_promise(batch.put(&key, &row.stored), &key[PREFIX_BYTES..], None, row).await?
    with: |-
      batch.put(&key, &row.stored)
