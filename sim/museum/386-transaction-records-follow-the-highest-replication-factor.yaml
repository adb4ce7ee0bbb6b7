title: transaction records follow the highest replication factor
origin: >-
  this design, up to cluster version 4
mechanism: >-
  The records have one replica while only such keyspaces exist, and cannot get more while a node is down.
check: calm phase
campaign: storm fuzz swarm
edits:
  - item: Metadata::record_factor
    replace: |-
      !self.has_rule(Rule::TolerantRecords)
    with: |-
      highest > 0
