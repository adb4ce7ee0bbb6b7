title: a transaction does not notice that a key was written since it began
origin: >-
  TiDB 2.1.7 (Jepsen, 2019): lost updates under automatic retries
mechanism: >-
  The condition that a key is unchanged compares with the newest state at the commit, not with the snapshot: the
  first committer no longer wins, and updates are lost.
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
