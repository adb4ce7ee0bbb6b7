title: a change stream treats a partially written record as corruption
origin: RocksDB, issue 5455 (GetUpdatesSince reports corruption while somebody writes)
mechanism: >-
  A stream tailing the WAL can open the last segment during an append and see a partial record. It must re-read the file
  on reaching that record, but does so only if its view ends at a record boundary. Otherwise it reports proven
  corruption, advises restoring a backup, and is stuck. Needs a concurrent reader and writers, and non-atomic appends
  (large groups).
check: a healthy WAL is never reported as corrupt; a change stream yields every write
campaign: storm crashes
edits:
  - item: Changes::record
    replace: |-
      Step::End | Step::Unreadable(_) if !self.is_fresh => self.reading = Some((*number, None, *position)),
    with: |-
      Step::End if !self.is_fresh => self.reading = Some((*number, None, *position)),
