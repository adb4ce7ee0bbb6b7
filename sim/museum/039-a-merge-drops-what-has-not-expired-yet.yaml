title: a compaction drops unexpired entries
origin: >-
  Cassandra and RocksDB: values with a time to live dropped early after clocks or units were mixed up
mechanism: >-
  An inverted comparison makes a bottom-level compaction drop unexpired entries and keep expired ones.
check: reads after compaction
campaign: storm crashes
edits:
  - item: Retain::decide
    replace: |-
      let expired = entry.expires_micros != 0 && entry.expires_micros <= self.readers.expired_until_micros;
    with: |-
      let expired = entry.expires_micros != 0 && entry.expires_micros >= self.readers.expired_until_micros;
