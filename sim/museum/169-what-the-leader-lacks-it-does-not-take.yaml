title: what the leader lacks it does not take
origin: >-
  our own design: repair, and how deletions leave the disk
mechanism: >-
  The replica that compares gives the others what they lack, and forgets what it lacks itself.
check: unhealed
campaign: storm fuzz scenarios/what-a-node-has-missed-it-gets-without-being-read.yaml
edits:
  - item: Coordinator::make_equal
    replace: |-
      let mut stored = self.replica.take_in(&given).await.map_err(|refusal| own(refusal.reason))? as u64;
    with: |-
      let mut stored = self.replica.take_in(&[]).await.map_err(|refusal| own(refusal.reason))? as u64;
