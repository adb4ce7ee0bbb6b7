title: a former leader takes its own uncommitted commands for committed, and its metadata differ for good
origin: >-
  our own design: Raft (Ongaro, 2014): a follower commits only what it is known to hold as the leader does
  (cluster/src/raft/replication.rs)
mechanism: >-
  Heartbeats tell each follower the leader's whole commit index. The follower limits it by the length of its log alone,
  and commits entries of an old term.
check: state machine safety
campaign: storm consensus
blind: true
edits:
  - item: Machine::send_heartbeats
    replace: |-
      leadership.progress.iter().map(|(node, one)| (*node, committed.min(one.held))).collect();
    with: |-
      leadership.progress.iter().map(|(node, one)| (*node, committed)).collect();
