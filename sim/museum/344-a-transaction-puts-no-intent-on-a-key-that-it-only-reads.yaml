title: a transaction puts no intent on a key that it only reads
origin: >-
  this design: transactions
mechanism: >-
  Two transactions each write the key that the other has read: write skew.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: change
    replace: |-
      (Effect::Keep, Some(holder)) => Step::Stage(holder, None),
    with: |-
      (Effect::Keep, Some(_)) => Step::Read,
  - item: Item::reply
    replace: |-
      Ended::Staged(current, write) =>
    with: |-
      Ended::Holds(current) => Ok(self.held(current, None)), Ended::Staged(current, write) =>
