title: a replica that refuses to be compared is called equal
origin: >-
  our own design: repair, and how deletions leave the disk
mechanism: >-
  A replica that cannot be compared is left out, and what is left is reported as if it were all.
check: comes to rest
campaign: storm fuzz swarm
edits:
  - item: Comparison::strike_off
    replace: |-
      self.pass.obstacle = format!("{other}: {reason}");
    with: |-
      let _ = reason;
