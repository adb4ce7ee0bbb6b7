title: a merge drops what has not expired yet
origin: >-
  Cassandra and RocksDB: values with a time to live dropped early after clocks or units were mixed up
mechanism: >-
  A comparison the wrong way round: at the bottom a merge drops entries whose time is still to come, and keeps
  those whose time has passed.
check: reads after compaction
campaign: storm crashes
edits:
  - item: Retain::decide
    replace: |-
      let expired = entry.expires_micros != 0 && entry.expires_micros <= self.readers.expired_until_micros;
    with: |-
      let expired = entry.expires_micros != 0 && entry.expires_micros >= self.readers.expired_until_micros;
