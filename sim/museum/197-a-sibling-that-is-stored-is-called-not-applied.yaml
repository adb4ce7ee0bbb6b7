title: a sibling write is reported as not applied although a replica stored it
origin: >-
  this design: not applied means that no replica has or will have the write
mechanism: >-
  The first replica stores the new value before the others are contacted. If too many of them are known to be down, the
  client gets not applied. The value appears anyway, and twice if the client retried.
check: refused write appears
campaign: storm fuzz scenarios/siblings-rejected-write.yaml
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
