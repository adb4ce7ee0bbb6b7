title: a read error is treated as the end of the WAL
origin: >-
  RocksDB HISTORY: an I/O error while reading the WAL was treated as its end
mechanism: >-
  Recovery silently stops at a failed WAL read, as if the file ended there. All later records are lost, and new writes
  continue from an earlier sequence number.
check: an I/O error during recovery is reported
campaign: storm crashes
edits:
  - item: walk
    replace: |-
      match reader.verified_step().await?
    with: |-
      let step = match reader.verified_step().await {
          // There is no more to be had of this file.
          Err(Error::Disk(_)) => Step::End,
          step => step?,
      };
      match step
