title: a ballot that was promised for the next row is used twice
origin: >-
  our own design: the ballot of the next row is promised with the row before
mechanism: >-
  A proposer that gets no answer leaves the ballot to the next one of its node, which proposes another value by it. Replicas that have taken
  the first one say that they have it already.
check: linearizable
campaign: storm fuzz scenarios/a-read-returns-what-is-there-to-stay.yaml
edits:
  - item: Last::take
    replace: |-
      let (row, stamp) = self.promised.take()?;
    with: |-
      let (row, stamp) = self.promised.clone()?;
