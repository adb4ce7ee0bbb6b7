title: an accept does not look at what was promised
origin: >-
  our own design: each key is a register that its replicas agree on
mechanism: >-
  A replica takes a row by a lower ballot than it has promised, as long as its own row is older. Of two proposers that overlap both are
  told that their change was made.
check: linearizable
campaign: storm fuzz scenarios/of-two-who-change-the-same-value-one-is-told-so.yaml
edits:
  - item: Acceptor::accept
    replace: |-
      let ahead = promised.max(self.held).filter(|ahead| *ahead > ballot);
    with: |-
      let ahead = self.held.filter(|ahead| *ahead > ballot);
