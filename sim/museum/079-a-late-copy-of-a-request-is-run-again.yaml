title: a late copy of a request is run again
origin: >-
  Exactly-once client sessions in Raft implementations: only the last request was remembered
mechanism: >-
  A node remembers the newest request of each client and takes every other number for a new one. A copy that the
  network delivers late is executed with a newer stamp and undoes what came in between.
check: linearizable; stale reads
campaign: storm run over the library
edits:
  - item: Duplicates::is_first
    replace: |-
      if behind >= WINDOW || seen.window & (1 << behind) != 0 {
          return false;
      }
    with: |-
      if behind == 0 && seen.window & 1 != 0 {
          return false;
      }
  - item: Duplicates::is_first
    replace: |-
      seen.window |= 1 << behind;
    with: |-
      seen.window |= 1 << behind.min(WINDOW - 1);
