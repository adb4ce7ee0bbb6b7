title: a WAL segment that cannot be copied is trusted
origin: "Rebello and others (ATC 2020); found in this engine by a generated scenario"
mechanism: >-
  After a failed sync, recovery on a full disk has no space to copy the last segment, and only syncs it. That writes nothing, so a
  power loss leaves a hole in the middle of the WAL.
check: a power loss at any instant leaves what the engine reported as durable
campaign: storm run fixed/failed-sync-on-a-full-disk
edits:
  - item: repair
    replace: |-
      disk.overwrite(&segment).await?;
    with: ""
