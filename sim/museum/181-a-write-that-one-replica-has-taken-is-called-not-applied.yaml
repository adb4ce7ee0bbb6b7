title: a write stored by one replica is reported as not applied
origin: >-
  this design: concurrent writes are kept as siblings
mechanism: >-
  The first replica has created and stored the new row. When all others reject it, the client is told that it was not
  applied.
check: phantom reads
campaign: storm fuzz swarm
edits:
  - item: SiblingWrite::attempt
    replace: |-
      let derived = match &mut self.derived
    with: |-
      let is_retry = self.derived.is_some();
      let derived = match &mut self.derived
  - item: SiblingWrite::attempt
    replace: |-
      tried.unknown_if(true)
    with: |-
      tried.unknown_if(is_retry)
