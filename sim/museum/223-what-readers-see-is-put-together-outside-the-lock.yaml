title: the read view is built outside the lock
origin: >-
  this design: the view that readers take is updated serially, each writer starting from the previous result
mechanism: >-
  A flush and a concurrent memtable switch start from the same view, and the later one discards the other's change, so a
  memtable or table is lost from the view. There is no await in between, so it cannot happen on a single thread.
check: replicas converge; reads
campaign: storm run --real; storm threads
edits:
  - item: Core::install
    replace: |-
      let _installing = self.installing.lock();
    with: ""
  - item: Core::install
    replace: |-
      change(&mut view);
    with: |-
      change(&mut view);
      let _installing = self.installing.lock();
