title: writing goes on after the log has failed
origin: >-
  PostgreSQL fsyncgate (2018); our own design: a failed append or sync of the log poisons the engine
mechanism: >-
  The group whose append or sync failed is told so, and the next group is written behind it. What lies before
  may be gone, and recovery stops there: everything acknowledged since is lost.
check: nothing is taken after a failed commit; durability by prefix
campaign: storm crashes
edits:
  - item: Committer::commit
    replace: |-
      Err(cause) => fail(&core.poison(cause), group, &admissions),
    with: |-
      Err(cause) => fail(&Arc::new(cause), group, &admissions),
