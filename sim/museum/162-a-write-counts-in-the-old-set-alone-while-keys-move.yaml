title: a write counts in the old set alone while keys move
origin: >-
  CASSANDRA-8523, from memory: writes were not sent to the node that takes the place of another
mechanism: >-
  While partitions move a write is acknowledged by a quorum of those that hold them now. Those that take over may all have missed
  it.
check: lost writes; stale reads
campaign: storm run over the library
edits:
  - item: Configuration::is_written
    replace: |-
      self.in_both(&acknowledged, wanted, self.next_quorum(wanted))
    with: |-
      count(&self.serving, &acknowledged) >= wanted
