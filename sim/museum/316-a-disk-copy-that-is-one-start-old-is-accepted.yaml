title: a disk copy that is one start old is accepted
origin: "this design: incarnation numbers of disks"
mechanism: >-
  A copy from just before the node's last start announces the incarnation that is already recorded, and an off-by-one
  accepts it. If the metadata leader has changed meanwhile, Raft does not detect the rollback either. The copy counts in
  quorums without the writes that the disk acknowledged since.
check: stale reads and durability
campaign: storm fuzz scenarios/rollback-by-incarnation.yaml
blind: true
edits:
  - item: Started::is_later
    replace: |-
      self.starts >= starts
    with: |-
      self.starts > starts
