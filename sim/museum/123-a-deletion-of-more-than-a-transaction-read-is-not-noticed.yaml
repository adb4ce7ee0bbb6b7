title: a range deletion that overlaps a transaction's read range is missed
origin: >-
  a risk in this design; a phantom, as in Eswaran and others (1976), by the classic slip of two ranges that overlap
mechanism: >-
  A commit validates a serializable transaction's read ranges against earlier batches in its group. A range deletion
  conflicts only if it lies within the read range, not if they merely overlap. One client deletes a prefix, and a
  transaction that summed part of it commits in the same group. Needs writers queued behind one sync.
check: transactions are serializable
campaign: storm transactions
edits:
  - item: Written::refusal
    replace: |-
      || self.ranges.iter().any(|(from, until, _)| *from < &end[..] && &start[..] < *until);
    with: |-
      || self.ranges.iter().any(|(from, until, _)| &start[..] <= *from && *until <= &end[..]);
