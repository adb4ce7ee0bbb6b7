title: a snapshot keeps the members that a node had before
origin: async-raft, issue 133 (the members in the snapshot were thrown away for those of the node's own log); openraft, issue 1808, is like it
mechanism: >-
  A node that is far behind gets a snapshot in place of its log, and goes on with the members that it knew. The entries that changed
  them are within the snapshot and never come again. The node counts majorities of voters that have left: it elects itself with the
  votes of those who are as far behind, while the present voters have a leader of their own. It takes a node that missed a change of
  members and the log that told of it.
check: all members agree on who is one
campaign: storm consensus
edits:
  - item: Machine::on_piece
    replace: |-
      self.log = Log::behind(index, term, membership.clone());
    with: |-
      let known = self.log.membership().0.clone();
      self.log = Log::behind(index, term, if known.voters.is_empty() { membership.clone() } else { known });
