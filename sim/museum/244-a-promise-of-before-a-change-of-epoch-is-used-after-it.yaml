title: an agreed write builds on an outdated value after a change of epoch, and an acknowledged one is lost
origin: >-
  our own design: a ballot that was promised for the next proposal counts in its own epoch alone
  (cluster/src/coordinator/turns.rs)
mechanism: >-
  The row that a node remembers of its last proposal is used in the next epoch too. The old stamp with the new epoch
  exceeds every ballot of the old one, so replicas accept it over what another node had chosen meanwhile.
check: linearizable
campaign: storm fuzz swarm
blind: true
edits:
  - item: Last::take
    replace: |-
      (row.epoch() == epoch && self.is_soon(now)).then_some((row, Ballot { epoch, stamp }))
    with: |-
      self.is_soon(now).then_some((row, Ballot { epoch, stamp }))
