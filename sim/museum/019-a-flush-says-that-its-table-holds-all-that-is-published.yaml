title: a flush says that its table holds all that is published
origin: >-
  etcd 13766: the applied index was not saved in the same batch as the data
mechanism: >-
  The manifest notes the newest published write as the last one in tables, and not the last one of the memtable
  that was flushed. A copy of the tables claims writes that only the log has.
check: a copy holds what it says
campaign: storm crashes
edits:
  - item: install
    replace: |-
      last_sequence: Some(frozen.last),
    with: |-
      last_sequence: Some(core.published()),
