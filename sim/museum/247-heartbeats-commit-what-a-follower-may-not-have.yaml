title: a former leader commits its own stale entries, and its metadata diverges permanently
origin: >-
  this design: Raft (Ongaro, 2014): a follower commits only what it is known to hold as the leader does
  (cluster/raft/src/replication.rs)
mechanism: >-
  Heartbeats carry the leader's full commit index. The follower caps it only by its log length, and commits entries of
  an old term.
check: state machine safety
campaign: storm consensus
blind: true
edits:
  - item: Machine::send_heartbeats
    replace: |-
      leadership.progress.iter().map(|(node, one)| (*node, committed.min(one.held))).collect();
    with: |-
      leadership.progress.iter().map(|(node, one)| (*node, committed)).collect();
