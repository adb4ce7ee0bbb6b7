title: a move that is given up hands partitions over all the same
origin: >-
  our own design: a step that is given up leaves everything where it was (cluster/src/metadata/moving.rs)
mechanism: >-
  Giving up ends the step as if everybody had been filled. Nodes own partitions of which they have a part or nothing.
check: comes to rest
campaign: storm fuzz scenarios/operators-who-change-their-minds-lose-nothing.yaml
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
