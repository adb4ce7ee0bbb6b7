title: a candidate's log is compared by length before term
origin: noraft, pull request 22 (only the length was compared); hashicorp/raft, issue 94, compared wrongly as well
mechanism: >-
  A voter gives its vote to whoever has the longer log, and looks at the last entry's term only between logs of the same length. A
  leader that was cut off went on adding entries that nobody took; when it is back its log is the longest, and the others elect it,
  though they have committed newer entries. Those are replaced by what no client was ever promised.
check: every leader has all that is committed
campaign: storm consensus
edits:
  - item: Log::is_covered_by
    replace: |-
      (last_term, last_index) >= (self.last_term(), self.last_index())
    with: |-
      (last_index, last_term) >= (self.last_index(), self.last_term())
