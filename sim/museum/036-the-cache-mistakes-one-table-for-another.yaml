title: the cache mistakes a block of one table for that of another
origin: >-
  RocksDB HISTORY: keys of the block cache collided, and reads returned blocks of other files
mechanism: >-
  The key of a cached block keeps four bits of the number of its table. The blocks of a table that is gone
  answer for those of a later one.
check: reads
campaign: storm crashes
edits:
  - item: Source::cached
    replace: |-
      let block = self.cache.get(BlockKey { table: self.number, offset: handle.offset })?;
    with: |-
      let block = self.cache.get(BlockKey { table: self.number % 16, offset: handle.offset })?;
  - item: Source::keep
    replace: |-
      self.cache.insert(BlockKey { table: self.number, offset: handle.offset }, block);
    with: |-
      self.cache.insert(BlockKey { table: self.number % 16, offset: handle.offset }, block);
