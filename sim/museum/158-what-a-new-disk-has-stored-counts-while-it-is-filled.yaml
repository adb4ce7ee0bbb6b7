title: a disk counts towards write quorums during its rebuild
origin: >-
  the rules of joint consensus, which Dynamo-style stores have no word for: a member of the new set alone is no member of the old one
mechanism: >-
  A write counts a disk that does not yet count for reads, and is acknowledged with only one readable replica.
check: lost writes; stale reads
campaign: storm fuzz scenarios/rebuild-accept-loss.yaml
edits:
  - item: Configuration::by_nodes
    replace: |-
      self.disk_of(disk.node) == Some(disk) && said(disk.node)
    with: |-
      said(disk.node)
