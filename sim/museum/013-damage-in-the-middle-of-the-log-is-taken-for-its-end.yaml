title: damage in the middle of the log is taken for its end
origin: LevelDB and others (Pillai and others, OSDI 2014); Protocol-Aware Recovery (Alagappan and others, FAST 2018)
mechanism: >-
  A damaged record with synced records behind it is treated as a torn tail: the log is cut there, and
  acknowledged writes go with it.
check: proven writes are there, or refused by file and range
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
