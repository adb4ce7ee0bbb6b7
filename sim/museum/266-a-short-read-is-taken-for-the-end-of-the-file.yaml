title: a database fails to open, or reports intact tables as corrupt, after partial page cache eviction
origin: >-
  preadv2(2): a read may return fewer bytes than were asked for; with RWF_NOWAIT it does where the rest is not cached
mechanism: >-
  A short read from the page cache is treated as the end of the file.
check: reads; the database reopens
campaign: storm threads
edits:
  - item: fill_cached
    replace: |-
      Ok(read) => filled += read,
    with: |-
      Ok(read) => return Ok(Cached::All(filled + read)),
