title: a placement learned from a peer omits pending moves
origin: >-
  this design: during a change of a replica set a write needs a quorum of the old members and of the new ones
mechanism: >-
  A node that learns a new epoch from a peer before the metadata group adopts the placement without its pending moves,
  for the whole epoch. It acknowledges writes that only the old owners have, which are lost when they drop the
  partition. If it is the move's target, it never starts streaming, and the move never ends.
check: lost writes, endless move
campaign: storm fuzz scenarios/rebalance-source-down.yaml
edits:
  - item: arrangement_of
    replace: |-
      STEP => arrangement.moving = serde_json::from_value::<Step>(document).ok()?.moving,
    with: |-
      STEP => {}
