title: rows are missing from a node that got a partition back soon after it had given it away
origin: >-
  our own design: what has gone is deleted before a newer epoch is answered in
  (cluster/src/node/placement_record.rs); CockroachDB's garbage collection of a replica that had been added again
mechanism: >-
  The rows of partitions that have gone are deleted five seconds later, by the placement of that time. A partition
  that has come back meanwhile loses what it was filled with.
check: lost writes; linearizable
campaign: storm fuzz scenarios/data-moves-while-everything-fails.yaml
blind: true
edits:
  - item: Release::run
    replace: |-
      if may_delete && delete(coordinator.replica(), range).await.is_ok() {
          self.due.remove(&range);
      }
    with: |-
      if may_delete {
          // There may be much to delete: neither the next epoch nor clients wait for it.
          use engine::world::Tasks;
          let (world, coordinator) = (shared.world.clone(), coordinator.clone());
          drop(shared.world.tasks().spawn("partitions that have gone", async move {
              world.clock().sleep_until(world.clock().now() + 5 * PAUSE).await;
              let _ = delete(coordinator.replica(), range).await;
          }));
          self.due.remove(&range);
      }
