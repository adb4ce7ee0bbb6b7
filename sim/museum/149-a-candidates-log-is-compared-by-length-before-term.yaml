title: a candidate's log is compared by length before term
origin: noraft, pull request 22 (only the length was compared); hashicorp/raft, issue 94, compared wrongly as well
mechanism: >-
  A voter prefers the longer log, and compares last terms only if the lengths are equal. A partitioned leader keeps
  appending uncommitted entries, returns with the longest log, and is elected. Its entries replace newer committed ones.
check: every leader has all committed entries
campaign: storm consensus
edits:
  - item: Log::is_covered_by
    replace: |-
      (last_term, last_index) >= (self.last_term(), self.last_index())
    with: |-
      (last_index, last_term) >= (self.last_index(), self.last_term())
