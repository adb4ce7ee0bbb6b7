title: a node that belongs to no cluster panics when it is asked what reading a key costs
origin: found here, by an operator who asked a node that had lost its disk
mechanism: >-
  Before a node is taken in, or taken back, nobody holds anything as far as it knows. Whether it may answer for a key is
  looked up in the key's replica set, which cannot be empty.
check: no panic
campaign: the library
edits:
  - item: Replica::admit
    replace: |-
      if self.placement.replicas(partition).is_empty() {
          return Err(Refusal::definite(format!("{} belongs to no cluster yet", self.node)));
      }
    with: ""
