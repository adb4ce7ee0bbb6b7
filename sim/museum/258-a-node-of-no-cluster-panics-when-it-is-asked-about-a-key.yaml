title: a node outside any cluster panics when asked for a key's read cost
origin: found here, by an operator who asked a node that had lost its disk
mechanism: >-
  Before a node joins or rejoins, its placement has no owners. It looks itself up in the key's replica set, which must
  not be empty.
check: no panic
campaign: storm fuzz scenarios/metadata-new-disk-readmission.yaml
edits:
  - item: Replica::admit
    replace: |-
      if self.placement.replicas(partition).is_empty() {
          return Err(refusal::unavailable(format!("{} is not a member of a cluster yet", self.node)));
      }
    with: ""
