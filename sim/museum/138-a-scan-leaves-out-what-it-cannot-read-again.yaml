title: a scan omits a key whose re-read fails
origin: Vitess, issue 4968, is similar (a query over all shards reports success though rows are missing)
mechanism: >-
  A key on which replicas differ is re-read individually. If that read fails, the scan omits the key and reports the
  page as complete. An export or sum then silently lacks acknowledged rows. Needs a missed or in-flight write, and a
  replica that is slow, full or partitioned between the page and the re-read.
check: a scan returns every acknowledged write, or fails
campaign: storm fuzz scenarios/scan-failed-reread.yaml
edits:
  - item: Coordinator::read_again
    replace: |-
      *newer_epoch = read.newer_epoch;
      read.completed.result?
    with: |-
      *newer_epoch = read.newer_epoch;
      read.completed.result.ok().flatten()
