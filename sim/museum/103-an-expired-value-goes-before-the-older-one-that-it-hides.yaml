title: an expired value is dropped before the older one that it shadows
origin: >-
  RocksDB, compaction filters that remove expired entries (DBWithTTL and many users' own): the newest version goes, and an
  older one below is seen again; Cassandra turns expired cells into tombstones for this reason
mechanism: >-
  A compaction drops a value that has expired for all readers, even if levels outside the compaction may have older
  versions. If a value with a TTL overwrote one without, the old value reappears some time after the expiry.
check: >-
  a key whose newest value has expired has no value until it is written again
campaign: not known
edits:
  - item: Retain::decide
    replace: |-
      if !self.readers.is_tombstone_done(entry.sequence) {
          return None;
      }
    with: ""
  - item: Retain::decide
    replace: |-
      None => Some(Dropped::Tombstone),
    with: ""
  - item: Retain::decide
    replace: |-
      Some(_) => None,
    with: |-
      None if self.readers.is_tombstone_done(entry.sequence) => Some(Dropped::Tombstone),
      _ => None,
