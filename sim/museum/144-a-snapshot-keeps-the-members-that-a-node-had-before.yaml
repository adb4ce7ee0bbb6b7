title: installing a snapshot keeps the old membership
origin: >-
  async-raft, issue 133 (the members in the snapshot were thrown away for those of the node's own log); openraft, issue
  1808, is similar
mechanism: >-
  A lagging node installs a snapshot but keeps its old membership. The changes are inside the snapshot and are never
  resent. The node counts removed voters, and is elected by equally stale nodes while the current voters have their own
  leader. Needs a node that missed a membership change that was then compacted from the log.
check: all members agree on the membership
campaign: storm consensus
edits:
  - item: Machine::on_piece
    replace: |-
      self.log = Log::behind(index, term, membership.clone());
    with: |-
      let known = self.log.membership().0.clone();
      self.log = Log::behind(index, term, if known.voters.is_empty() { membership.clone() } else { known });
