title: a write that a version from the future beat counts as stored
origin: >-
  our own design: a node whose clock was ten seconds slow acknowledged writes that were lost, its first and the first
  after ten quiet seconds
mechanism: >-
  Replicas that hold something newer call a write beaten, which counts as stored. What beats it was acknowledged earlier, and a
  slow clock stamped the write below it.
check: lost writes; stale reads
campaign: storm run over the library
edits:
  - item: Coordinator::drive_write
    replace: |-
      let answer = if write.merges { answer } else { self.judge_lost(answer, clocks_differ) };
    with: |-
      let _ = clocks_differ;
