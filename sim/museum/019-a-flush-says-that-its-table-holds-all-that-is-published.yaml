title: a flush records the last published sequence number as flushed
origin: >-
  etcd 13766: the applied index was not saved in the same batch as the data
mechanism: >-
  The manifest records the newest published write as the last one in tables, instead of the last write of the flushed
  memtable. A checkpoint then claims writes that are only in the WAL.
check: a checkpoint contains what it claims
campaign: storm crashes
edits:
  - item: install
    replace: |-
      last_sequence: Some(frozen.last),
    with: |-
      last_sequence: Some(core.published()),
