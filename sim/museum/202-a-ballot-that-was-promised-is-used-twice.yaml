title: a pre-promised ballot is used twice
origin: >-
  this design: the ballot of the next row is promised with the row before
mechanism: >-
  A proposer that gets no response leaves its ballot to the node's next proposer, which proposes a different value with
  it. Replicas that accepted the first value acknowledge the second as a duplicate.
check: linearizable
campaign: storm fuzz scenarios/cas-read-committed-value.yaml
edits:
  - item: Last::take
    replace: |-
      self.accepted.take()
    with: |-
      self.accepted.clone()
