title: a change stream takes a half written record for damage
origin: RocksDB, issue 5455 (GetUpdatesSince reports corruption while somebody writes)
mechanism: >-
  A stream that follows the log may open the last segment in the middle of an append, and then sees the beginning of a record. When it
  comes to that record, written whole by now, it must look at the file again. It does so only where its view of the file ends
  between two records; half a record is reported as proven corruption, with the advice to restore a backup, and the stream is
  stuck. It takes a follower and writers at work at once, and appends that are not there all at once (large groups).
check: a healthy log is never called corrupt; a change stream yields every write
campaign: storm crashes
edits:
  - item: Changes::record
    replace: |-
      Step::End | Step::Unreadable(_) if !self.is_fresh => self.reading = Some((*number, None, *position)),
    with: |-
      Step::End if !self.is_fresh => self.reading = Some((*number, None, *position)),
