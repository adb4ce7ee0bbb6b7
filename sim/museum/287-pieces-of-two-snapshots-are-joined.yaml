title: a node that was away for long stops taking part in the metadata when it is back
origin: >-
  our own design: pieces belong to one snapshot (cluster/src/raft/snapshot.rs); RedisLabs/raft 162 for offsets
  that went wrong
mechanism: >-
  Pieces that were received of one snapshot are kept for the next one of the same term. When the leader cuts its
  log during the transfer, the follower puts the beginning of the old snapshot in front of the end of the new one.
check: comes to rest
campaign: storm fuzz swarm
blind: true
edits:
  - item: Machine::on_piece
    replace: |-
      Some(incoming) if (incoming.index, incoming.term) == (index, term) => incoming,
    with: |-
      Some(incoming) if incoming.term == term => incoming,
