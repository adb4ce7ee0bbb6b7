title: a partition promise outlives its epoch
origin: >-
  this design: one proposer for each partition
mechanism: >-
  The proposer keeps its promises in a new epoch, where no replica has given them.
check: linearizable; reference models
campaign: storm fuzz swarm
edits:
  - item: Coordinator::in_epoch_of
    replace: |-
      next.leaderships = Arc::default();
    with: |-
      next.leaderships = self.leaderships.clone();
  - item: Leaderships::seat
    replace: |-
      *seat = empty();
    with: |-
      let earlier = lock(&std::mem::replace(seat, empty()).state).led.clone();
      if let Some(led) = earlier {
          seat.take(Ballot { epoch, ..led.promised }, led.since);
      }
