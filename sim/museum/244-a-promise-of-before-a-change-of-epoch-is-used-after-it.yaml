title: a linearizable write builds on a stale value after an epoch change, and an acknowledged write is lost
origin: >-
  this design: a ballot that was promised for the next proposal counts in its own epoch alone
  (cluster/node/src/coordinator/caspaxos/proposal_queue.rs)
mechanism: >-
  The row cached from a node's last proposal is reused in the next epoch. The old timestamp with the new epoch exceeds
  every ballot of the old epoch, so replicas accept it over a value that another node has had chosen since.
check: linearizable
campaign: storm fuzz scenarios/cas-promise-across-epochs.yaml
blind: true
edits:
  - item: Last::take
    replace: |-
      row.epoch() == epoch && self.is_soon(now)
    with: |-
      row.epoch() <= epoch && self.is_soon(now)
