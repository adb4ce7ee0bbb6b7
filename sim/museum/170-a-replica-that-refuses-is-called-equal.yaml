title: a replica that rejects repair is reported as in sync
origin: >-
  this design: anti-entropy repair and tombstone GC
mechanism: >-
  A replica that cannot be compared is skipped, and the partial result is reported as complete.
check: comes to rest
campaign: storm fuzz swarm
edits:
  - item: Comparison::strike_off
    replace: |-
      self.pass.obstacle = refusal_by(other, &reason);
    with: |-
      let _ = reason;
