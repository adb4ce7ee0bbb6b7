title: a node goes on with the old levels of a keyspace after they have been altered
origin: >-
  our own design invites it: what requests need to know is read from the metadata again after those commands only that are listed
mechanism: >-
  The list of commands after which keyspaces are read again leaves out the one that alters their settings. Whoever names no level gets the
  old one, until a keyspace is created or dropped, or the node is started again.
check: it comes to rest
campaign: storm fuzz scenarios/requests-without-a-level-get-that-of-their-keyspace.yaml
edits:
  - item: Metadata::apply
    replace: |-
      | Command::AlterKeyspace { .. }
    with: ""
