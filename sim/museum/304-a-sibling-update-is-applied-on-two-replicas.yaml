title: a sibling update is applied on two replicas
origin: a Stormglass bug in 0.1.2
mechanism: >-
  A replica that applies an update while the epoch changes replies only that the epoch is outdated. The coordinator retries
  on another replica, and the value gets two dots. A client that replaces the one it has read sees the other come back.
check: resurrections
campaign: storm fuzz siblings-epoch-change
edits:
  - item: serve
    replace: |-
      replica.newer_epoch_behind(fence).filter(|_| !has_made_dot)
    with: |-
      replica.newer_epoch_behind(fence)
