title: a migration overwrites what a client has just written
origin: >-
  our own design: a document is rewritten only if it is still the one that was read
mechanism: >-
  The task that gives documents another shape reads one, a client writes it, and the old version comes back in its new shape.
check: lost_writes
campaign: storm fuzz scenarios/documents-are-found-whatever-fails.yaml
edits:
  - item: Shared::reshape_page
    replace: |-
      let wanted = Wanted::Change(Some(new), Some(Condition::Value(document)));
    with: |-
      let wanted = Wanted::Change(Some(new), Some(Condition::Value(document)).filter(|_| false));
