title: a new leader forgets what a disk acknowledged
origin: this design, before the voters stored acknowledged indexes
mechanism: >-
  A snapshot of a node's last incarnation passes for the current disk once the metadata leader has changed. It counts in
  quorums without the writes that the disk acknowledged since.
check: stale reads and durability
campaign: storm run over the library
edits:
  - item: Rollbacks::hear_acknowledgements
    replace: |-
      index > local.machine.log().last_index()
    with: |-
      index == u64::MAX
