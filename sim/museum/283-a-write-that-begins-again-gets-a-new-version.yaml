title: an acknowledged write is overwritten by an older one that was in flight during a placement change
origin: >-
  Cassandra's drivers, which gave a retried write a new timestamp (NODEJS-691, JAVA-724)
mechanism: >-
  A write that is retried in a newer epoch gets a new version. Its first attempt may already have been read and
  overwritten, and the retry wins over the newer write.
check: linearizable
campaign: storm fuzz scenarios/rebalance-hot-keys.yaml
blind: true
edits:
  - item: WriteAttempts::attempt
    replace: |-
      let stamped = match &mut self.stamped
    with: |-
      // This node may hold a newer version of the key than it did in the previous epoch.
      self.stamped = None;
      let stamped = match &mut self.stamped
  - item: WriteAttempts::attempt
    replace: |-
      self.write.value = None;
    with: ""
  - item: WriteAttempts::attempt
    replace: |-
      return (*tried, None)
    with: |-
      return (tried.unknown_if(may_be_stored), None)
