title: joint consensus counts only the new voters
origin: async-raft, issue 62 (votes of the old and the new members were counted together)
mechanism: >-
  While one set of voters replaces another, elections and commits need a majority of both. Here the new ones decide alone as soon as the
  leader has written their names down. The old ones have not heard of it: a majority of them elects a leader of its own, in the same
  term, and two halves of the cluster go on by themselves. It takes a change that replaces several voters at once, and a leader that is
  cut off with the new ones.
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
