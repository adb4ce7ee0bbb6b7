title: what was filled in an older epoch counts
origin: >-
  our own design: rule 4 of replica sets
mechanism: >-
  A node that had everything in one epoch is taken to have it in the next, though a disk that it had read was lost meanwhile.
check: lost writes; stale reads
campaign: storm fuzz swarm
edits:
  - item: Metadata::put_plan
    replace: |-
      self.table.put(STEP.to_string(), &Step { filled: BTreeSet::new(), unread: BTreeMap::new(), ..step });
    with: |-
      self.table.put(STEP.to_string(), &step);
