title: the first answer to a read wins
origin: >-
  Riak and Cassandra before digests were compared: which replica answered first decided
mechanism: A read asks a quorum and keeps the first row that it hears of, where it should keep the newest.
check: stale reads; linearizable
campaign: storm run over the library
edits:
  - item: ReadOperation::on_row
    replace: |-
      Merged::Held => {}
    with: |-
      Merged::Held => {}
      Merged::Incoming if self.newest.is_some() => {}
