title: a read ignores the new owners during a move
origin: >-
  this design: rule 3 of replica sets
mechanism: >-
  A read returns what the old replicas agree on. If the move has finished without the coordinator's knowledge, they lack
  all later writes.
check: stale reads
campaign: storm fuzz swarm
edits:
  - item: Configuration::is_held
    replace: |-
      let next = self.next().len();
      self.in_both(&confirmed, holders, if next == members { holders } else { majority(next) })
    with: |-
      count(&self.serving, &confirmed) >= holders
