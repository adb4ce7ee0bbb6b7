title: a condition is not converted during a migration
origin: >-
  this design, up to cluster version 4
mechanism: >-
  A path of the other schema version finds nothing in the served document, so an inequality holds whatever the field's
  value is.
check: reference models
campaign: storm fuzz swarm
edits:
  - item: SchemaVersions::with_path
    replace: |-
      Inferred::Is(side) => side,
    with: |-
      Inferred::Is(_) => self.target,
