title: the directory of CURRENT is not synced
origin: >-
  RocksDB HISTORY: the directory of CURRENT was never synced, and the database vanished after a power loss
mechanism: >-
  CURRENT is renamed into place and the previous manifest is deleted, with no directory sync in between. A power loss
  keeps the deletion but not the rename.
check: the database reopens
campaign: storm crashes
edits:
  - item: ManifestWriter::switch
    replace: |-
      disk.sync_dir(directory).await?;
    with: ""
