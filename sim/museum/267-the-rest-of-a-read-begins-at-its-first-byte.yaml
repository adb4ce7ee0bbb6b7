title: reads return the beginning of a block twice where the kernel had cached its first part alone
origin: >-
  our own design: what the page cache gives needs no thread, and a thread reads the rest (engine/src/world/real/file.rs)
mechanism: >-
  The thread that reads the rest puts it at the right place of the buffer, and reads it from the offset that the whole
  read began at.
check: reads; opens again
campaign: storm threads
edits:
  - item: read_waiting
    replace: |-
      match file.read_at(&mut buffer[filled..], offset + filled as u64)
    with: |-
      match file.read_at(&mut buffer[filled..], offset)
