title: a write shadowed by a future version counts as stored
origin: >-
  this design: a node whose clock was ten seconds slow acknowledged writes that were lost, its first and the first after
  ten quiet seconds
mechanism: >-
  Replicas with a newer version report the write as superseded, which counts as stored. But that version was
  acknowledged earlier, and a slow clock gave the new write a lower timestamp.
check: lost writes; stale reads
campaign: storm fuzz scenarios/clock-wrong-first-write.yaml
edits:
  - item: Coordinator::drive_write
    replace: |-
      let answer = if write.is_ordered_by_clock { self.judge_lost(answer, clocks_differ) } else { answer };
    with: |-
      let _ = clocks_differ;
