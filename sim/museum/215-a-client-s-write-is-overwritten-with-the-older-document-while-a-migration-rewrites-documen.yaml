title: a client's write is overwritten with the older document while a migration rewrites documents
origin: >-
  our own design: documents are rewritten by compare-and-set (node/reshaping.rs, Condition::Value); written from the mechanism alone
mechanism: >-
  The migration reads a page of documents and writes each back in its new shape without the condition that it is still the one that was read. A client's
  update or deletion that was acknowledged in between is lost, or the deleted document is back.
check: unknown, as it was written without a look at them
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
