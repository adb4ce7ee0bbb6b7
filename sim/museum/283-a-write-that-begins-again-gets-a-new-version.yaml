title: an acknowledged write is overwritten by an older one that was in flight during a placement change
origin: >-
  Cassandra's drivers, which gave a retried write a new timestamp (NODEJS-691, JAVA-724)
mechanism: >-
  A write that is retried in a newer epoch gets a new version. Its first attempt may already have been read and
  overwritten, and the retry wins over the newer write.
check: linearizable
campaign: storm fuzz scenarios/keys-that-all-want-stay-in-order-while-data-moves.yaml
blind: true
edits:
  - item: Shared::store
    replace: |-
      let begun = if keeps_siblings
    with: |-
      let anew = (!keeps_siblings).then(|| (key.clone(), value.clone()));
      let begun = if keeps_siblings
  - item: Shared::store
    replace: |-
      let write = match begun
    with: |-
      let mut write = match begun
  - item: Shared::store
    replace: |-
      Some(next) => (coordinator, tries_before) = (next, tries_before + 1),
    with: |-
      Some(next) => {
          (coordinator, tries_before) = (next, tries_before + 1);
          // This node may hold a newer version of the key than it did in the epoch before.
          if let Some((key, value)) = anew.clone() {
              let left = deadline.saturating_since(self.world.clock().now());
              write = match coordinator.begin_write(key, value, level, left, token).await {
                  Ok(write) => write,
                  Err(failure) => {
                      let result = Err(after_tries(failure, tries_before));
                      return (Completed { result, report: None }, None);
                  }
              };
          }
      }
