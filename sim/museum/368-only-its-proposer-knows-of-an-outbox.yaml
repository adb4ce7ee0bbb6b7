title: only its proposer knows of an outbox
origin: >-
  this design: change feeds
mechanism: >-
  If that node dies or its append fails, the changes wait until the key is written again.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: ReadRow::due_for_feed
    replace: |-
      else { Some(0) }
    with: |-
      else { None }
