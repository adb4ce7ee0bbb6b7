title: joint consensus counts only the new voters
origin: async-raft, issue 62 (votes of the old and the new members were counted together)
mechanism: >-
  During joint consensus, elections and commits need a majority of both configurations. The mutant uses only the new
  voters once the leader has logged the change. A majority of the old voters elects another leader in the same term,
  causing split brain. Needs a change of several voters at once, and a leader partitioned with the new ones.
check: a term has one leader at most
campaign: storm consensus
edits:
  - item: Membership::is_quorum
    replace: |-
      majority(&self.voters) && (!self.is_joint() || majority(&self.outgoing))
    with: |-
      majority(&self.voters)
  - item: Membership::held_by_quorum
    replace: |-
      let incoming = of(&self.voters);
      if self.is_joint() { incoming.min(of(&self.outgoing)) } else { incoming }
    with: |-
      of(&self.voters)
