title: a backward scan shows the oldest version of a key
origin: >-
  RocksDB HISTORY: Prev() returned a version that was overwritten
mechanism: >-
  In reverse iteration, a key's versions arrive oldest first. The first is kept, although each should replace the
  previous one.
check: reverse and forward scans agree
campaign: storm crashes
edits:
  - item: Iteration::step_backward
    replace: |-
      if entry.sequence <= self.plan.at
    with: |-
      if entry.sequence <= self.plan.at && self.best.is_none()
