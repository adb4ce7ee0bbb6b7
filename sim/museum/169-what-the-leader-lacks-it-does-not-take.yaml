title: the repair coordinator does not fetch the rows that it lacks
origin: >-
  this design: anti-entropy repair and tombstone GC
mechanism: >-
  The replica that runs the repair sends the others their missing rows, but does not fetch its own.
check: unhealed
campaign: storm fuzz scenarios/repair-anti-entropy.yaml
edits:
  - item: Coordinator::make_equal
    replace: |-
      let mut stored = self.replica().take_in(&given).await.map_err(|refusal| own(refusal.message))? as u64;
    with: |-
      let mut stored = self.replica().take_in(&[]).await.map_err(|refusal| own(refusal.message))? as u64;
