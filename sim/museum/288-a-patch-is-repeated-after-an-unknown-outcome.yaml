title: a document patch is applied twice
origin: >-
  jetcd 0.8.2 (Jepsen, 2024): non-idempotent requests were retried after an unknown outcome
mechanism: >-
  A patch gives each attempt a third of its timeout. After an attempt with an unknown outcome, it re-reads the document
  and applies the patch again.
check: comes to rest
campaign: storm fuzz scenarios/documents-are-found-whatever-fails.yaml
blind: true
edits:
  - item: Client::patch
    replace: |-
      for begun_again in 0..
    with: |-
      let mut is_unclear = false;
      for begun_again in 0..
  - item: Client::patch
    replace: |-
      return Completed { result: Err(overtaken(begun_again)), report };
    with: |-
      return Completed { result: Err(Failure { unknown: is_unclear, ..overtaken(begun_again) }), report };
  - item: Client::patch
    replace: |-
      let changed = self.change(written, Some(condition), shape, level, left).await;
    with: |-
      let patience = left / 3;
      let changed = self.change(written, Some(condition), shape, level, patience).await;
  - item: Client::patch
    replace: |-
      Err(failure) => return Completed { result: Err(failure), report: changed.report },
    with: |-
      Err(failure) if failure.unknown && version.is_none() => {
          is_unclear = true;
          let left = timeout.saturating_sub(self.world.clock().now().saturating_since(started));
          let read = self.get(key.clone(), level, left).await;
          match read.result {
              Ok(now) => (there, report) = (now, read.report),
              Err(_) => return Completed { result: Err(failure), report: changed.report },
          }
      }
      Err(failure) => return Completed { result: Err(failure), report: changed.report },
