title: the last write to arrive wins, regardless of timestamp
origin: >-
  Jepsen on Riak (2013): last write wins dropped 30 to 70% of acknowledged writes
mechanism: >-
  A replica compares timestamps only for repairs. A new write replaces the stored row even if it is delayed and older.
check: convergence; lost writes; linearizable
campaign: storm run over the library
edits:
  - item: Replica::put
    replace: |-
      (Some(_), Some(held)) if merged == Merged::Held =>
    with: |-
      (Some(_), Some(held)) if origin == Origin::Repair && merged == Merged::Held =>
