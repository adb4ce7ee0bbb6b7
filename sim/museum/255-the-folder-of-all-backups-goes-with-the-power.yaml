title: a power loss removes the parent directory of all backups
origin: "found here: the first backup made the folder, and its name was never synced"
mechanism: >-
  A node syncs its own backup directory and its contents, but not the parent's directory entry. A power loss removes
  that entry and every backup, although they were reported as complete.
check: backup
campaign: swarm
edits:
  - item: create_dir_durably
    replace: |-
      let parent = folder.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
      match disk.sync_dir(parent).await {
          Err(error) if error.kind == DiskErrorKind::PermissionDenied => Ok(()),
          synced => synced,
      }
    with: |-
      Ok(())
