title: a write-back that is refused counts as stored
origin: >-
  MongoDB 2.4 (Jepsen, 2013): an error counted as an acknowledgement
mechanism: >-
  A replica that has answered a write-back is taken for one that holds the row, though it was overloaded, or its
  disk had failed.
check: monotonic reads; linearizable
campaign: storm swarm
edits:
  - item: stored
    replace: |-
      (from, matches!(write_answer(reply, *stamp).said, Said::Applied | Said::Superseded(_)), newer_epoch)
    with: |-
      (from, !matches!(write_answer(reply, *stamp).said, Said::Nothing), newer_epoch)
