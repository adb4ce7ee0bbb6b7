title: a draining sole voter takes in no learners
origin: a bug of 161a69c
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
