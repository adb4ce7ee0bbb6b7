title: CURRENT is renamed before its content is synced
origin: >-
  LevelDB and many others (Pillai and others, OSDI 2014): rename without a sync of the file
mechanism: >-
  CURRENT is renamed into place before its bytes are durable. After a power loss it exists but is empty.
check: the database reopens
campaign: storm crashes
edits:
  - item: write_pointer
    replace: |-
      file.append(vec![Bytes::from(encode_current(number))]).await?;
      file.sync().await
    with: |-
      file.append(vec![Bytes::from(encode_current(number))]).await.map(drop)
