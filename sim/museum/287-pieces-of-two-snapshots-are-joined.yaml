title: a node that was down for long does not rejoin the metadata group
origin: >-
  this design: chunks belong to one snapshot (cluster/raft/src/snapshot.rs); RedisLabs/raft 162 for offsets that went
  wrong
mechanism: >-
  Chunks of one snapshot are kept for the next snapshot of the same term. If the leader compacts its log during the
  transfer, the follower joins the start of the old snapshot to the end of the new one.
check: comes to rest
campaign: storm fuzz swarm
blind: true
edits:
  - item: Machine::on_piece
    replace: |-
      Some(incoming) if (incoming.index, incoming.term) == (index, term) => incoming,
    with: |-
      Some(incoming) if incoming.term == term => incoming,
