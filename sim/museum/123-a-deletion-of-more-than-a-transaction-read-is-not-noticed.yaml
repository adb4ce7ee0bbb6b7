title: a deletion of more than a transaction read is not noticed
origin: our own design invites it; a phantom, as in Eswaran and others (1976), by the classic slip of two ranges that overlap
mechanism: >-
  A commit holds the ranges that a serializable transaction read against what the batches before it in the same group write. A range
  deletion counts there only when it lies within the range that was read, and not when the two merely overlap. Somebody deletes a
  whole prefix, a transaction that has summed up a part of it commits in the same group, and its sum is of rows that are gone.
  It takes writers that queue up behind one sync.
check: transactions are serializable
campaign: storm transactions
edits:
  - item: Written::refusal
    replace: |-
      || self.ranges.iter().any(|(from, until, _)| *from < &end[..] && &start[..] < *until);
    with: |-
      || self.ranges.iter().any(|(from, until, _)| &start[..] <= *from && *until <= &end[..]);
