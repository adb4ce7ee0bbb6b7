title: streaming completed in an older epoch still counts
origin: >-
  this design: rule 4 of replica sets
mechanism: >-
  A node that finished streaming in one epoch counts as finished in the next, although one of its source disks was lost
  in between.
check: lost writes; stale reads
campaign: storm fuzz swarm
edits:
  - item: Metadata::put_plan
    replace: |-
      self.table.put(STEP.to_string(), &Step { filled: BTreeSet::new(), unread: BTreeMap::new(), ..step });
    with: |-
      self.table.put(STEP.to_string(), &step);
