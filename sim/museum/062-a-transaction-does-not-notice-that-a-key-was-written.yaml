title: a transaction misses a write-write conflict
origin: >-
  TiDB 2.1.7 (Jepsen, 2019): lost updates under automatic retries
mechanism: >-
  The check that a key is unchanged compares with the state at commit instead of the snapshot. The first committer no
  longer wins, and updates are lost.
check: snapshot isolation by cycles (lost update)
campaign: storm transactions
edits:
  - item: Transaction::commit
    replace: |-
      let since = self.snapshot.sequence();
    with: ""
  - item: Transaction::commit
    replace: |-
      let mut batch = self.db.batch();
    with: |-
      let since = self.db.snapshot().sequence();
      let mut batch = self.db.batch();
