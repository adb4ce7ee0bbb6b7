title: what a new disk has stored counts while it is filled
origin: >-
  the rules of joint consensus, which Dynamo-style stores have no word for: a member of the new set alone is no member of the old one
mechanism: >-
  A write counts on a disk on which no read counts yet, and is acknowledged with one replica that answers.
check: lost writes; stale reads
campaign: storm fuzz swarm
edits:
  - item: Configuration::by_nodes
    replace: |-
      self.disk_of(disk.node) == Some(disk) && said(disk.node)
    with: |-
      said(disk.node)
