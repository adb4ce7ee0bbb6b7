title: block cache keys of different tables collide
origin: >-
  RocksDB HISTORY: keys of the block cache collided, and reads returned blocks of other files
mechanism: >-
  A block's cache key keeps only four bits of the table number. Blocks of a deleted table are returned for a later one.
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
