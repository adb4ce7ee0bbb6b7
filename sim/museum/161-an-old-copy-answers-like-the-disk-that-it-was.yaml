title: an old copy answers like the disk that it was
origin: >-
  our own design, until starts were counted; the like: a restored virtual machine that rejoins its group as if nothing had been
mechanism: >-
  A data directory that was put back from a copy serves with what it had then, and makes a quorum with whoever has missed writes since.
check: lost writes; stale reads
campaign: storm run over the library
edits:
  - item: Started::is_later
    replace: |-
      self.disk == disk && self.starts >= starts && self.by != by
    with: |-
      self.disk == disk && self.starts >= starts && self.by == by
