title: an expired value goes before the older one that it hides
origin: >-
  RocksDB, compaction filters that remove expired entries (DBWithTTL and many users' own): the newest version goes, and an
  older one below is seen again; Cassandra turns expired cells into tombstones for this reason
mechanism: >-
  A merge drops a value that has expired for every reader, whether or not older versions of its key may lie in levels that
  take no part. Where a value without an expiry was overwritten by one with, the old value comes back some time after the
  new one expired.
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
