title: a follower keeps what is in the way of new entries
origin: Camunda, issue 5360 (an old leader took the entries of the new one without removing its own)
mechanism: >-
  Entries may come twice, so a follower passes over those that it has. It has one when its log reaches that far, whatever the entry's
  term. What a former leader left behind, and nobody committed, stays where the present leader's entries belong, and the follower says
  that it has these. It counts for a majority that does not exist, and applies the wrong commands.
check: logs that share an entry are equal up to it
campaign: storm consensus
edits:
  - item: Machine::on_append
    replace: |-
      let is_known = |entry: &Entry| self.log.term_at(entry.index) == Some(entry.term);
    with: |-
      let is_known = |entry: &Entry| entry.index <= self.log.last_index();
