title: a draining sole voter admits no learners
origin: a Stormglass bug in 0.1.2
mechanism: >-
  A cluster that is restored from a backup taken during a drain never gets its other nodes back.
check: backup
campaign: storm fuzz swarm
edits:
  - item: next_membership
    replace: |-
      voters = &now.voters & &usable;
    with: |-
      voters.clear();
