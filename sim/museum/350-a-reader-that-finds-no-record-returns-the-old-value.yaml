title: a reader that finds no record returns the old value
origin: >-
  this design: transactions
mechanism: >-
  The transaction has committed, and was finished after the reader saw its intent.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: visible
    replace: |-
      (Phase::Unknown | Phase::Committing, _) => None,
    with: |-
      (Phase::Committing, _) => None,
