title: a single-voter change starts before the leader commits in its term
origin: >-
  Ongaro, raft-dev, 2015 (bug in single-server membership changes; it affected implementations that followed the thesis)
mechanism: >-
  Single-voter changes skip joint consensus, as in section 4.1 of the Raft thesis, because majorities of adjacent
  configurations intersect. A new leader that has committed nothing in its term may not know of another pending change.
  The two resulting configurations differ by two voters and have disjoint majorities. Needs an even number of voters, as
  when one is down.
check: committed entries are never lost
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
