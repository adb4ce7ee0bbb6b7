title: a node keeps a keyspace's old consistency levels after an alter
origin: >-
  a risk in this design: request settings are reloaded from the metadata only after the listed commands
mechanism: >-
  The commands that trigger a reload of keyspaces omit the one that alters settings. Requests without a level get the
  old default until a keyspace is created or dropped, or the node restarts.
check: it comes to rest
campaign: storm fuzz scenarios/keyspace-default-levels.yaml
edits:
  - item: Metadata::apply_entry
    replace: |-
      if affects_requests(&proposal.command)
    with: |-
      if affects_requests(&proposal.command) && !matches!(proposal.command, Command::AlterKeyspace { .. })
