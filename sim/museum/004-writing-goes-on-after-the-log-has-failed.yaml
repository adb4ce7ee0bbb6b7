title: writes continue after a WAL failure
origin: >-
  PostgreSQL fsyncgate (2018); this design: a failed append or sync of the log poisons the engine
mechanism: >-
  The group whose append or sync failed gets an error, and the next group is written after it. Recovery stops at the
  gap, so every write acknowledged since is lost.
check: no write is accepted after a failed commit; durability by prefix
campaign: storm crashes
edits:
  - item: Committer::commit
    replace: |-
      fail(&core.poison(cause), group, &admissions)
    with: |-
      fail(&Arc::new(cause), group, &admissions)
