title: a resumed transfer applies its cursor to every keyspace
origin: "this design: resumable streaming cursors"
mechanism: >-
  A transfer that resumes in the middle of one keyspace, after a restart or a page timeout, starts the later keyspaces of
  that partition at the same key. The new replica serves without their earlier keys. Reads miss acknowledged writes, which
  are lost if only the old owners had them.
check: durability and stale reads
campaign: ""
blind: true
edits:
  - item: Stream::copy_set
    replace: |-
      Cursor { keyspace, key: Vec::new() }
    with: |-
      Cursor { keyspace, key: first.key.clone() }
