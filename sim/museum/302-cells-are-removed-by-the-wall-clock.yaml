title: cells are removed by the wall clock
origin: a Stormglass bug in 0.1.2
mechanism: >-
  A clock that jumps ahead for a moment removes cells that have not expired.
check: durability
campaign: storm run columns-clock-jump
edits:
  - item: Replica::reclaimer
    replace: |-
      let now_micros = self.gc_micros();
    with: |-
      let now_micros = self.world.clock().wall().micros;
