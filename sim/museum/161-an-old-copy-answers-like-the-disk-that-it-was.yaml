title: an old disk copy serves as if it were current
origin: >-
  this design, before incarnations were counted; similar: a restored virtual machine that rejoins its group as if
  nothing had happened
mechanism: >-
  A data directory restored from a copy serves its stale data, and forms a quorum with a replica that missed later
  writes.
check: lost writes; stale reads
campaign: storm fuzz scenarios/rollback-by-incarnation.yaml
edits:
  - item: Started::is_later
    replace: |-
      self.disk == disk && self.starts >= starts && self.by != by
    with: |-
      self.disk == disk && self.starts >= starts && self.by == by
