title: a write needs only a quorum of the old replicas during a move
origin: >-
  CASSANDRA-8523, from memory: writes were not sent to the node that takes the place of another
mechanism: >-
  While partitions move, a write is acknowledged by a quorum of the current owners. All new owners may have missed it.
check: lost writes; stale reads
campaign: storm fuzz scenarios/rebalance-without-hints.yaml
edits:
  - item: Configuration::is_written
    replace: |-
      self.in_both(&acknowledged, wanted, self.next_quorum(wanted))
    with: |-
      count(&self.serving, &acknowledged) >= wanted
