title: an acceptor ignores its promise
origin: >-
  this design: each key is a CASPaxos register
mechanism: >-
  A replica accepts a ballot lower than it has promised if its own row is older. Two overlapping proposers both succeed.
check: linearizable
campaign: storm fuzz scenarios/cas-conflicting-writes.yaml
edits:
  - item: Acceptor::accept
    replace: |-
      let ahead = promised.max(self.held).filter(|ahead| *ahead > ballot);
    with: |-
      let ahead = self.held.filter(|ahead| *ahead > ballot);
