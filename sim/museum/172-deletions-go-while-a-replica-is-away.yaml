title: tombstones are purged while a replica is down
origin: >-
  this design: anti-entropy repair and tombstone GC
mechanism: >-
  The responding replicas agree that all have a tombstone, and the replica that was down resurrects the deleted row (as
  in Cassandra after gc_grace_seconds).
check: resurrections
campaign: storm fuzz scenarios/tombstone-gc-waits-for-replica.yaml
edits:
  - item: Coordinator::settle
    replace: |-
      if !comparison.silent.is_empty() || self.replica().settle(&step).await.is_err() {
          return false;
      }
    with: |-
      if self.replica().settle(&step).await.is_err() {
          return false;
      }
  - item: AntiEntropy::make_equal
    replace: |-
      if is_promised && comparison.pass.obstacle.is_empty() && coordinator.settle(&mut comparison, 0, 0).await
    with: |-
      if is_promised && coordinator.settle(&mut comparison, floor, 0).await
