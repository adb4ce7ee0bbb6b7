title: mid-log corruption is treated as the end of the WAL
origin: LevelDB and others (Pillai and others, OSDI 2014); Protocol-Aware Recovery (Alagappan and others, FAST 2018)
mechanism: >-
  A corrupt record followed by synced records is treated as a torn tail. The WAL is truncated there, and acknowledged
  writes are lost.
check: provably synced writes are present, or the error names the file and range
campaign: storm crashes
edits:
  - item: judge
    replace: |-
      let Evidence { offset, file_bytes, fault, has_successor, proven_by_record, next_record, zeros } = evidence;
    with: |-
      let Evidence { offset, file_bytes, fault, has_successor, next_record, zeros, .. } = evidence;
  - item: judge
    replace: |-
      if has_successor || proven_by_record || !fault.may_be_a_torn_write()
    with: |-
      if has_successor || !fault.may_be_a_torn_write()
