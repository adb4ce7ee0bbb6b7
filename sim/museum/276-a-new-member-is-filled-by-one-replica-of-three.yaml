title: a write that a quorum acknowledged is missing after a disk was replaced while another replica lagged
origin: >-
  CASSANDRA-2434: bootstrapping from one replica breaks consistency
mechanism: >-
  A new member counts as rebuilt when it and its sources form a majority. It must instead read enough sources that one
  of them has each write.
check: lost_writes; stale reads
campaign: storm fuzz scenarios/rebuild-lagging-source.yaml
blind: true
edits:
  - item: Configuration::is_filled
    replace: |-
      count(&self.serving, &read) > members - majority(members)
    with: |-
      count(&self.serving, &read) >= (majority(members) - 1).max(1)
