title: a write is acknowledged before it is synced
origin: >-
  NATS 2.12 (Jepsen, 2025): 131,418 of 930,005 acknowledged messages lost on power loss
mechanism: >-
  Durability `always` requests a sync but does not wait for it. Writes are faster, and a power loss drops acknowledged
  ones.
check: durability by prefix; lost writes
campaign: storm crashes
edits:
  - item: Committer::append
    replace: |-
      Durability::Always => timed_sync(core, &mut self.writer).await,
    with: |-
      Durability::Always => {
          sync_later(core, std::time::Duration::ZERO);
          Ok(())
      }
