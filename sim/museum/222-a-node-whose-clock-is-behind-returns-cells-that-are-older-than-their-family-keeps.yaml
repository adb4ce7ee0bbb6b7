title: a node whose clock is behind returns cells that are older than their family keeps
origin: >-
  our own design: cells grow old by the time that most nodes tell (coordinator/cells.rs, as_most_say); written from the mechanism alone
mechanism: >-
  Whether a cell is too old is decided by the clock of the node that was asked alone, instead of by what most nodes say. When that clock has stood still
  or was set back, cells that have expired, and that other nodes no longer show, are returned.
check: cells that are too old are not read
campaign: storm fuzz scenarios/cells-follow-no-single-clock.yaml
blind: true
edits:
  - item: Coordinator::cells
    replace: |-
      let (mut newer_epoch, now_micros) = (None, self.time_of_most().micros);
    with: |-
      let (mut newer_epoch, now_micros) = (None, self.world.clock().wall().micros);
