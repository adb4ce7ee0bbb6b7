title: a block stays in quarantine after a read error has passed
origin: the quarantine of corrupt blocks in our own design
mechanism: >-
  An intact block that was once read short is refused until the node restarts.
check: comes to rest
campaign: storm run a-read-error-that-passes-leaves-no-block-in-quarantine
edits:
  - item: heal
    replace: |-
      db(shared).recheck_quarantined().await;
    with: |-
      drop(db(shared));
