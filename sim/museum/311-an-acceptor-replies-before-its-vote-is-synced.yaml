title: an acceptor replies before its vote is synced
origin: "this design: CASPaxos acceptors sync at every durability setting"
mechanism: >-
  Promises and accepted rows are only as durable as ordinary writes. With durability `none` or `interval`, an acceptor
  that loses power forgets them, so an acknowledged compare-and-set is lost, or two succeed on the same value.
check: linearizability
campaign: ""
blind: true
edits:
  - item: Replica::write_vote
    replace: |-
      self.sync_relaxed_writes().await.map(|()| true)
    with: |-
      Ok(true)
