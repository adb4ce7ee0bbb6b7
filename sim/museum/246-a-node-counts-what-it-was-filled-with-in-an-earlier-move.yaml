title: a node takes over partitions without their data, because it was filled with them in an earlier move
origin: >-
  our own design: what a node was filled with is written down with the epoch, so that a restart goes on behind it
  (cluster/src/node/filling.rs)
mechanism: >-
  Any record of a filled partition counts, not only one of the present epoch. A node that crashes while a move is given
  up keeps its records and deletes the rows.
check: lost_writes
campaign: storm fuzz scenarios/operators-who-change-their-minds-lose-nothing.yaml
blind: true
edits:
  - item: Plan::resume
    replace: |-
      let follows = (saved.epoch..=saved.epoch + 1).contains(&self.placement.epoch());
    with: |-
      let follows = (saved.epoch..).contains(&self.placement.epoch());
