title: whoever takes over is not asked whether it has
origin: >-
  our own design: rule 3 of replica sets
mechanism: >-
  A read returns what the old replicas agree on. Where the change is over and a coordinator has not heard of it, they know nothing
  of what was written since.
check: stale reads
campaign: storm fuzz swarm
edits:
  - item: Configuration::is_held
    replace: |-
      let next = self.next().len();
      self.in_both(&confirmed, holders, if next == members { holders } else { majority(next) })
    with: |-
      count(&self.serving, &confirmed) >= holders
