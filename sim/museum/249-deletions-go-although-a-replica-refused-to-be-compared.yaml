title: a deleted value is back because deletions were let go before every replica had them
origin: >-
  our own design: deletions leave the disk when all replicas hold the same and each has said so
  (cluster/src/node/repairing.rs)
mechanism: >-
  It is enough that no replica was silent. One that refused a page, or whose rows cannot be read, is not silent, and
  does not hold the same.
check: resurrections
campaign: storm fuzz scenarios/what-cannot-be-compared-lets-no-deletion-go.yaml
blind: true
edits:
  - item: Shared::make_equal
    replace: |-
      if is_promised && comparison.pass.obstacle.is_empty() && coordinator.settle(&mut comparison, floor, 0).await
    with: |-
      if is_promised && comparison.silent.is_empty() && coordinator.settle(&mut comparison, floor, 0).await
