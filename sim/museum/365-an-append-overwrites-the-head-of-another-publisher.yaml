title: an append overwrites the head of another publisher
origin: >-
  this design: change feeds
mechanism: >-
  The changes of that head have been trimmed, and are lost.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: ShardWriter::replace
    replace: |-
      Some(condition)
    with: |-
      Some(condition).filter(|_| false)
