title: the write that arrives last wins, not the one that was stamped last
origin: >-
  Jepsen on Riak (2013): last write wins dropped 30 to 70% of acknowledged writes
mechanism: >-
  A replica compares stamps for repairs only. A new write replaces what is there, also when it comes late and is
  older.
check: convergence; lost writes; linearizable
campaign: storm run over the library
edits:
  - item: Replica::put
    replace: |-
      (Some(_), Some(held)) if merged == Merged::Held =>
    with: |-
      (Some(_), Some(held)) if origin == Origin::Repair && merged == Merged::Held =>
