title: a placement that is learned from another node says nothing of partitions on their way
origin: >-
  our own design: during a change of a replica set a write needs a quorum of the old members and of the new ones
mechanism: >-
  A node that hears of a new epoch from another node, before the metadata group tells it, takes the placement over without the
  partitions that are moving, and keeps it for the whole epoch. It acknowledges writes that only the old owners have, which
  are lost when these let go, and if it is the one that is to be filled it never begins, so that the move never ends.
check: lost writes, endless move
campaign: storm fuzz swarm
edits:
  - item: told
    replace: |-
      STEP => arrangement.moving = serde_json::from_value::<Step>(document).ok()?.moving,
    with: |-
      STEP => {}
