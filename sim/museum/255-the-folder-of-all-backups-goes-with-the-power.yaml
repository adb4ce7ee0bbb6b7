title: the folder that holds the backups of all nodes goes with the power
origin: "found here: the first backup made the folder, and its name was never synced"
mechanism: >-
  A node syncs its own folder of backups and whatever is in it, and not the name of the folder around it. A power failure
  takes that name, and every backup with it, although the operator was told that they were made.
check: backup
campaign: swarm
edits:
  - item: make_for_good
    replace: |-
      let parent = folder.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
      match disk.sync_dir(parent).await {
          // Then somebody else has made the folder.
          Err(error) if error.kind == DiskErrorKind::PermissionDenied => Ok(()),
          synced => synced,
      }
    with: |-
      Ok(())
