title: a backup holds its tables after a failed rotation
origin: >-
  this design, up to cluster version 4
mechanism: >-
  A backup waits for the manifest while a rotation fails. The edit is then in the manifest but not in the view, and
  the backup names a table that it has not copied.
check: invariants
campaign: storm fuzz swarm
edits:
  - item: hold
    replace: |-
      let manifest = core.manifest.lock().await; core.check_writable()?;
    with: |-
      core.check_writable()?; let manifest = core.manifest.lock().await;
