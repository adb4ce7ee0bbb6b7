title: what readers see is put together outside of the lock
origin: >-
  our own design: the view that readers take is replaced by its writers in turn, each from what the one before has left
mechanism: >-
  A flush and a writer that changes memtables at the same moment begin from the same view; the later one takes away what the other
  has put in, so that a memtable or a table is in none. No await lies between: where one task runs at a time it never happens.
check: replicas converge; reads
campaign: storm run --real; storm threads
edits:
  - item: Core::install
    replace: |-
      let _installing = self.installing.lock().unwrap_or_else(PoisonError::into_inner);
    with: ""
  - item: Core::install
    replace: |-
      change(&mut view);
    with: |-
      change(&mut view);
      let _installing = self.installing.lock().unwrap_or_else(PoisonError::into_inner);
