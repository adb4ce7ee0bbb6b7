title: the parts of a backup have different placements
origin: a Stormglass bug in 0.1.2
mechanism: >-
  Rows are captured before the copy and metadata after it, regardless of the epoch. A restore trusts the newest
  placement, and deletes rows that it assigns to other nodes.
check: backup
campaign: storm fuzz swarm
edits:
  - item: Backups::require_placement
    replace: |-
      && status.epoch == manifest.epoch
      && placement.epoch() == manifest.epoch
    with: |-
      && status.epoch >= manifest.epoch
  - item: Backups::copy
    replace: |-
      checkpoint.back_up(&AnyWorld::new(self.context.world.clone()), &self.own_backups(), Some(number), manifest, progress).await
    with: |-
      {
          let made = checkpoint.back_up(&AnyWorld::new(self.context.world.clone()), &self.own_backups(), Some(number), manifest, progress).await?;
          if let Some(group) = &self.context.group {
              // The metadata is taken after the rows are copied.
              let folder = self.own_backups().join(crate::metadata::FOLDER);
              engine::backup::remove(self.context.world.disk(), &folder, number).await?;
              Checkpoint::of(group.db()).await?.back_up(&folder, Some(number), |_, _| (), async |_| Ok(())).await?;
          }
          Ok(made)
      }
  - item: Release::plan
    replace: |-
      let has_gap = std::mem::replace(&mut self.epoch, placement.epoch()) + 1 != placement.epoch();
    with: |-
      let has_gap = ![0, placement.epoch() - 1].contains(&std::mem::replace(&mut self.epoch, placement.epoch()));
  - item: Release::plan
    replace: |-
      let unknown = if placement.epoch() > 1 { Role::Unrecorded } else { Role::None };
    with: |-
      let unknown = if placement.epoch() > 1 { Role::Recorded } else { Role::None };
