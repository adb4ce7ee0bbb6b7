title: a node loses rows of a partition that returns soon after moving away
origin: >-
  this design: departed partitions are deleted before the node serves a newer epoch
  (cluster/node/src/workers/placement_record.rs); CockroachDB's garbage collection of a replica that had been added again
mechanism: >-
  The rows of departed partitions are deleted five seconds later, using the old placement. A partition that has returned
  in the meantime loses its streamed rows.
check: lost writes; linearizable
campaign: storm fuzz scenarios/rebalance-under-faults.yaml
blind: true
edits:
  - item: Release::run
    replace: |-
      if may_delete && delete(coordinator.replica(), range).await.is_ok() {
          self.due.remove(&range);
      }
    with: |-
      if may_delete {
          // The deletion may be large, so neither the next epoch nor clients wait for it.
          use engine::world::Tasks;
          let (world, coordinator) = (context.world.clone(), coordinator.clone());
          drop(context.world.tasks().spawn("partitions that have gone", async move {
              world.clock().sleep_until(world.clock().now() + 5 * PAUSE).await;
              let _ = delete(coordinator.replica(), range).await;
          }));
          self.due.remove(&range);
      }
