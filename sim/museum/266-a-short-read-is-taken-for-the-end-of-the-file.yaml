title: a database does not open, or calls sound tables corrupt, after the kernel has forgotten parts of its files
origin: >-
  preadv2(2): a read may return fewer bytes than were asked for; with RWF_NOWAIT it does where the rest is not cached
mechanism: >-
  Whatever the page cache gives at once is taken for all that there is.
check: reads; opens again
campaign: storm threads
edits:
  - item: fill_cached
    replace: |-
      Ok(read) => filled += read,
    with: |-
      Ok(read) => return Ok(Cached::All(filled + read)),
