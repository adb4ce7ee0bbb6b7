title: a backup mistakes a node of another cluster for a member
origin: a Stormglass bug in 0.1.2
mechanism: >-
  The node that answers at a member's address is backed up in its place, and the command succeeds.
check: backup
campaign: storm fuzz swarm
edits:
  - item: Driver::describe
    replace: |-
      Some(disk) if ![0, *disk].contains(&member.disk) =>
    with: |-
      Some(disk) if *disk == 0 && member.disk != 0 =>
  - item: Part::identify
    replace: |-
      if (found.cluster, found.node) != (cluster, node)
    with: |-
      if found.cluster == 0 && cluster != 0
  - item: Backups::require_placement
    replace: |-
      if agrees { Ok(placement) } else { Err(BackupReply::PlacementChanged) }
    with: |-
      if agrees || status.cluster != manifest.cluster { Ok(placement) } else { Err(BackupReply::PlacementChanged) }
