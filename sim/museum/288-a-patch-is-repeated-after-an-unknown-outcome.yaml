title: a document patch is applied twice
origin: >-
  jetcd 0.8.2 (Jepsen, 2024): non-idempotent requests were retried after an unknown outcome
mechanism: >-
  A patch gives each attempt a third of its timeout. After an attempt with an unknown outcome, it
  sends the patch again.
check: comes to rest
campaign: storm fuzz scenarios/documents-index-under-faults.yaml
blind: true
edits:
  - item: Requester::patch
    replace: |-
      Box::pin(self.modify(key, Modification::Patch(patch.clone()), version, level, timeout))
    with: |-
      Box::pin(async move {
          let mut patched = self.modify(key.clone(), Modification::Patch(patch.clone()), version, level, timeout / 3).await;
          if version.is_none() && patched.result.as_ref().is_err_and(|error| error.is_unknown()) {
              let again = self.modify(key, Modification::Patch(patch.clone()), version, level, timeout / 2).await;
              if matches!(again.result, Ok(Patched::Made { .. })) {
                  patched = again;
              }
          }
          patched
      })
