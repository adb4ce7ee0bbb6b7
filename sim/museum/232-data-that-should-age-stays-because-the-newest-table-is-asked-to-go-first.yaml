title: data that should age stays because the newest table is asked to go first
origin: "our own design: data that ages goes in the order in which it came (compaction/pick/fifo.rs)"
mechanism: >-
  The runs of a level are looked at from the newest on. A table with older data in its range may not go, so that nothing does, however
  much more is stored than may be.
check: only the oldest data goes, and all that must
campaign: storm crashes
own_build: true
edits:
  - item: oldest_first
    replace: |-
      shape.runs(level).iter().enumerate().rev()
    with: |-
      shape.runs(level).iter().enumerate()
