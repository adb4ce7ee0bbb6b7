title: a new disk serves before it is rebuilt
origin: >-
  this design, until epochs had disks: 115 of 200 acknowledged writes read as missing after one lost disk
mechanism: >-
  A node that lost its disk immediately responds that it has no rows, and counts towards a quorum.
check: lost writes; stale reads
campaign: storm fuzz scenarios/rebuild-accept-loss.yaml
edits:
  - item: Placement::configuration
    replace: |-
      let configuration = if self.is_moving() || self.new_disks.values().any(|new| new.instead_of != 0)
    with: |-
      let configuration = if self.is_moving() || self.new_disks.values().any(|new| new.instead_of == u64::MAX)
