title: a read returns a row that is not yet chosen
origin: >-
  this design: a read that finds replicas in disagreement gets the newest row accepted before it returns
mechanism: >-
  A read returns the newest row in a majority, even if only one replica has it. A later read that misses that replica
  returns an older row.
check: linearizable
campaign: storm fuzz scenarios/cas-read-committed-value.yaml
edits:
  - item: Coordinator::look
    replace: |-
      Some((_, false)) => {
          probe("paxos: a read finds a row that is not chosen");
          return None;
      }
    with: |-
      Some((row, false)) => {
          let seen = agreement.pending.state().proposer.seen(row.as_ref());
          return seen.map(|ended| Round::Ended(Some(ended), None));
      }
