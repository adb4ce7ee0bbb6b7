title: a read repeats the start of a block if only its first part was cached
origin: >-
  this design: what the page cache gives needs no thread, and a thread reads the rest (engine/world/src/real/file.rs)
mechanism: >-
  The thread that reads the remainder writes to the correct buffer position, but reads from the original file offset.
check: reads; the database reopens
campaign: storm threads
edits:
  - item: read_waiting
    replace: |-
      match file.read_at(&mut buffer[filled..], offset + filled as u64)
    with: |-
      match file.read_at(&mut buffer[filled..], offset)
