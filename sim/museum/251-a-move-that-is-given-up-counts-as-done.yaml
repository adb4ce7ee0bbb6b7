title: an aborted move still transfers ownership
origin: >-
  this design: an aborted step changes no ownership (cluster/metadata/src/machine/rebalance.rs)
mechanism: >-
  Aborting ends the step as if all targets had finished streaming. Nodes own partitions for which they have partial data
  or none.
check: comes to rest
campaign: storm fuzz scenarios/rebalance-aborted-moves.yaml
edits:
  - item: Metadata::give_up_moving
    replace: |-
      self.table.get::<Step>(STEP).ok_or(Refused::NothingMoves)?;
    with: |-
      let step = self.table.get::<Step>(STEP).ok_or(Refused::NothingMoves)?;
      let mut owners = placement.owners().to_vec();
      step.moving.iter().for_each(|(partition, to)| owners[usize::from(partition.0)] = *to);
  - item: Metadata::give_up_moving
    replace: |-
      self.end_step(plan, placement.owners().to_vec());
    with: |-
      self.end_step(plan, owners);
