title: a leader commits entries of an old term by counting
origin: the Raft paper's figure 8; LogCabin, issue 44; canonical/raft, issue 220; async-raft, issue 108
mechanism: >-
  A leader takes an entry for committed as soon as a majority holds it, whatever its term. A new leader that passes on what its
  predecessor left behind commits it so, and tells the client. But a node whose log ends with a later term can still be elected by the
  same majority, and replaces the entry. It takes three leaders in a row, of which the last has seen neither of the others' entries.
check: what is committed stays
campaign: storm consensus
edits:
  - item: Machine::advance
    replace: |-
      if index <= self.committed || self.log.term_at(index) != Some(self.hard_state.term) {
          return;
      }
    with: |-
      if index <= self.committed {
          return;
      }
