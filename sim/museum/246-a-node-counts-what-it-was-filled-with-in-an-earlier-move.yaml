title: a node takes over partitions without their data because it streamed them in an earlier move
origin: >-
  this design: streaming progress is persisted with the epoch, so that a restart resumes it
  (cluster/node/src/workers/streaming.rs)
mechanism: >-
  Any record of a streamed partition counts, whatever its epoch. A node that crashes while a move is aborted keeps its
  records but deletes the rows.
check: lost_writes
campaign: storm fuzz scenarios/rebalance-aborted-moves.yaml
blind: true
edits:
  - item: Plan::resume
    replace: |-
      let follows = (saved.epoch..=saved.epoch + 1).contains(&self.placement.epoch());
    with: |-
      let follows = (saved.epoch..).contains(&self.placement.epoch());
