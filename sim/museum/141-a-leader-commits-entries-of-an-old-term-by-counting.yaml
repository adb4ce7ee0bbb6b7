title: a leader commits entries of an old term by counting
origin: the Raft paper's figure 8; LogCabin, issue 44; canonical/raft, issue 220; async-raft, issue 108
mechanism: >-
  A leader commits any entry that a majority has, whatever its term. A new leader commits its predecessor's entry this
  way and acknowledges it. A node whose log ends in a later term can still be elected and overwrite the entry. Needs
  three successive leaders, the last of which has neither of the others' entries.
check: committed entries are never lost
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
