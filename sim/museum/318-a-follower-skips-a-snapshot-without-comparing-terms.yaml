title: a follower skips a snapshot without comparing terms
origin: "this design: Raft snapshot installation"
mechanism: >-
  A deposed leader has uncommitted entries that reach the index of the new leader's snapshot. It takes the length of its
  log as proof that it has the snapshot, and commits its own entries. Its metadata diverges, and it rejects the entries
  that follow.
check: agreement of the metadata; convergence
campaign: ""
blind: true
edits:
  - item: Machine::on_piece
    replace: |-
      self.log.term_at(index) == Some(term)
    with: |-
      index <= self.log.last_index()
