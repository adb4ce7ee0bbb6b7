title: the first response to a read wins
origin: >-
  Riak and Cassandra before digests were compared: which replica answered first decided
mechanism: >-
  A quorum read returns the first row that it receives instead of the newest.
check: stale reads; linearizable
campaign: storm run over the library
edits:
  - item: ReadOperation::on_row
    replace: |-
      Merged::Held => {}
    with: |-
      Merged::Held => {}
      Merged::Incoming if self.newest.is_some() => {}
