title: a block stays in quarantine after a transient read error
origin: the quarantine of corrupt blocks in this design
mechanism: >-
  An intact block that had one short read is rejected until the node restarts.
check: comes to rest
campaign: storm run corruption-transient-read-error
edits:
  - item: Maintenance::heal
    replace: |-
      db.recheck_quarantined().await;
    with: ""
