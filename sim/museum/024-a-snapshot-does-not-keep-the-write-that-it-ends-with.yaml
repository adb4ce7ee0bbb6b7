title: a snapshot does not protect the write at its own sequence number
origin: >-
  RocksDB HISTORY: off by one between a snapshot and the version it reads
mechanism: >-
  The search for a version's first reader starts after its sequence number instead of at it. A compaction drops the
  version that a snapshot at exactly that number reads.
check: snapshots do not change
campaign: storm crashes
edits:
  - item: Readers::first_reader
    replace: |-
      let index = self.snapshots.partition_point(|snapshot| *snapshot < sequence);
    with: |-
      let index = self.snapshots.partition_point(|snapshot| *snapshot <= sequence);
