title: a deleted value returns because tombstones were purged before every replica had them
origin: >-
  this design: tombstones are purged once every replica has confirmed that it is in sync (cluster/node/src/repair/anti_entropy.rs)
mechanism: >-
  Purging requires only that every replica responded. A replica that rejected a page, or cannot read its rows, has
  responded but is not in sync.
check: resurrections
campaign: storm fuzz scenarios/tombstone-gc-unreadable-replica.yaml
blind: true
edits:
  - item: AntiEntropy::make_equal
    replace: |-
      if is_promised && comparison.pass.obstacle.is_empty() && coordinator.settle(&mut comparison, 0, 0).await
    with: |-
      if is_promised && comparison.silent.is_empty() && coordinator.settle(&mut comparison, floor, 0).await
