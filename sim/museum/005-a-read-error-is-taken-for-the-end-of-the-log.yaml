title: a read error is taken for the end of the log
origin: >-
  RocksDB HISTORY: an I/O error while reading the WAL was taken for its end
mechanism: >-
  Recovery stops without a word where a read of the log fails, as if the file ended there. Everything behind is
  lost, and new writes go on from an earlier sequence.
check: >-
  errors are noticed: a failed call while recovering gives an error
campaign: storm crashes
edits:
  - item: walk
    replace: |-
      match reader.step().await?
    with: |-
      let step = match reader.step().await {
          // There is no more to be had of this file.
          Err(Error::Disk(_)) => Step::End,
          step => step?,
      };
      match step
