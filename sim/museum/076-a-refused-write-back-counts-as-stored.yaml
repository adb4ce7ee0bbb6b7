title: a rejected write-back counts as stored
origin: >-
  MongoDB 2.4 (Jepsen, 2013): an error counted as an acknowledgement
mechanism: >-
  Any response to a write-back counts as success, even if the replica was overloaded or its disk failed.
check: monotonic reads; linearizable
campaign: storm fuzz scenarios/repair-write-back-rejected.yaml
edits:
  - item: stored
    replace: |-
      answer.is_stored()
    with: |-
      answer.said != Said::Nothing
