title: a scan leaves out what it cannot read again
origin: Vitess, issue 4968, is like it (a query over all shards reports success though rows are missing)
mechanism: >-
  A key on which the replicas differ is read again by itself, and when this read fails the scan goes on without the key. The page is
  reported as complete, and the next one begins behind it. It takes a key that a replica has missed or is just being written, and a
  replica that is slow, full or cut off between the page and the second read: a backup of the data by scan, or a sum over it, lacks
  acknowledged rows, and nobody is told.
check: a scan returns every acknowledged write, or fails
campaign: storm fuzz
edits:
  - item: Coordinator::read_again
    replace: |-
      *newer_epoch = read.newer_epoch;
      read.completed.result?
    with: |-
      *newer_epoch = read.newer_epoch;
      read.completed.result.ok().flatten()
