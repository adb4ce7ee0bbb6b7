title: one voter is replaced before the leader knows what is committed
origin: Ongaro, raft-dev, 2015 (bug in single-server membership changes; whoever had followed the thesis had it)
mechanism: >-
  Any majority of four voters meets any majority of the same four and one more, so a change of a single voter goes without joint
  consensus, as in section 4.1 of the thesis. That is true of neighbouring sets only. A new leader that has committed nothing of its own
  term may not know that another change has been begun: the two sets that follow from the same one differ by two voters, and each has a
  majority without the other. It takes an even number of voters, which a group has while one of them is away.
check: what is committed stays
campaign: storm consensus
edits:
  - item: Machine::change
    replace: |-
      if !self.is_settled() {
          return Err(Refusal::NotSettled);
      }
    with: ""
  - item: Machine::change
    replace: |-
      let next = if target.voters == membership.voters { target } else { membership.joined_with(&target) };
    with: |-
      let is_small = target.voters.symmetric_difference(&membership.voters).count() <= 1;
      let next = if is_small { target } else { membership.joined_with(&target) };
