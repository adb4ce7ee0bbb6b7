title: a snapshot does not keep the write that it ends with
origin: >-
  RocksDB HISTORY: off by one between a snapshot and the version it reads
mechanism: >-
  The first reader of a version is looked for behind its sequence, not at it. A compaction drops the version
  that a snapshot of exactly this sequence reads.
check: snapshots do not change
campaign: storm crashes
edits:
  - item: Readers::first_reader
    replace: |-
      let index = self.snapshots.partition_point(|snapshot| *snapshot < sequence);
    with: |-
      let index = self.snapshots.partition_point(|snapshot| *snapshot <= sequence);
