title: a migration overwrites a client's write with the older document
origin: >-
  this design: documents are rewritten by compare-and-set (node/reshaping.rs, Condition::Value); written from the
  mechanism alone
mechanism: >-
  The migration reads a page of documents and rewrites each in the new schema unconditionally. A client's update
  acknowledged in between is lost, or a deleted document returns.
check: >-
  unknown: written without knowledge of the checks
campaign: storm fuzz scenarios/documents-are-found-whatever-fails.yaml
blind: true
edits:
  - item: Shared::reshape_page
    replace: |-
      let rewriting = old.by_ref().take(AT_ONCE).map(|(key, new, document)| {
          Box::pin(async {
              // Whoever has written it meanwhile has stored the new shape.
              let wanted = Wanted::Change(Some(new), Some(Condition::Value(document)));
              let (written, late) = self.agree(address().await?, key, wanted).await;
              drop(late);
              written.result
          })
      });
    with: |-
      let rewriting = old.by_ref().take(AT_ONCE).map(|(key, new, _)| {
          Box::pin(async {
              let wanted = Wanted::Change(Some(new), None);
              let (written, late) = self.agree(address().await?, key, wanted).await;
              drop(late);
              written.result
          })
      });
