title: a follower keeps conflicting entries
origin: Camunda, issue 5360 (an old leader took the entries of the new one without removing its own)
mechanism: >-
  A follower skips entries at indexes that it already has, without comparing terms. A former leader's uncommitted
  entries stay in place of the current leader's, and the follower acknowledges them. It counts towards a false majority
  and applies the wrong commands.
check: logs that share an entry are equal up to it
campaign: storm consensus
edits:
  - item: Machine::on_append
    replace: |-
      let is_known = |entry: &Entry| self.log.term_at(entry.index) == Some(entry.term);
    with: |-
      let is_known = |entry: &Entry| entry.index <= self.log.last_index();
