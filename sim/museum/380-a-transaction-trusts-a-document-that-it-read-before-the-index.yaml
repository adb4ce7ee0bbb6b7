title: a transaction trusts a document that it read before the index
origin: >-
  this design, up to cluster version 4
mechanism: >-
  A transaction reads one document, a unique index is built, and the transaction gives that document's value to
  another. It does not look at an owner that is one of its own items.
check: reference models
campaign: storm fuzz scenarios/fixed/transactions-beside-keyspace-changes.yaml
edits:
  - item: take
    replace: |-
      command.key == owner && command.is_write()
    with: |-
      command.key == owner
