title: a backward scan shows the oldest version of a key
origin: >-
  RocksDB HISTORY: Prev() returned a version that was overwritten
mechanism: >-
  Walking backwards the versions of a key come oldest first. The first is kept where each should replace the one
  before.
check: backward, a scan finds what it finds forward
campaign: storm crashes
edits:
  - item: Iteration::step_backward
    replace: |-
      if entry.sequence <= self.plan.at
    with: |-
      if entry.sequence <= self.plan.at && self.best.is_none()
