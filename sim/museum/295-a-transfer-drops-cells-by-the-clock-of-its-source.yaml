title: a transfer drops cells by the clock of its source
origin: a Stormglass bug in 0.1.2
mechanism: >-
  A source with a fast clock leaves live cells out as expired.
check: lost writes; stale reads
campaign: storm fuzz swarm
edits:
  - item: Replica::stored_page
    replace: |-
      let page = self.db.scan(keys, limits, &self.db.snapshot()).await.map_err(|error| refusal::of_read(&error))?;
    with: |-
      let page = {
          let page = self.db.scan(keys, limits, &self.db.snapshot()).await.map_err(|error| refusal::of_read(&error))?;
          self.leave_out_dropped(partition, &Bytes::copy_from_slice(from), (engine::world::Clock::wall(self.world.clock()).micros, 0), page).await?.0
      };
