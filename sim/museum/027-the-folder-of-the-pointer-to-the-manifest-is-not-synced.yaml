title: the folder of the pointer to the manifest is not synced
origin: >-
  RocksDB HISTORY: the directory of CURRENT was never synced, and the database vanished after a power loss
mechanism: >-
  CURRENT is renamed into place, the manifest that it named before is removed, and nobody synced the folder in
  between. The power loss keeps the removal and not the renaming.
check: opens again
campaign: storm crashes
edits:
  - item: ManifestWriter::switch
    replace: |-
      disk.sync_dir(directory).await?;
    with: ""
