title: a delayed duplicate request is executed again
origin: >-
  Exactly-once client sessions in Raft implementations: only the last request was remembered
mechanism: >-
  A node remembers only each client's newest request id and treats any other as new. A delayed duplicate is executed
  with a newer timestamp and overwrites the writes in between.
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
