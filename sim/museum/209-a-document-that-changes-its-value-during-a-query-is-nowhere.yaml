title: a document that changes its value during a query is nowhere
origin: >-
  our own design: a row that is read again is found where its newest version belongs
mechanism: >-
  Replicas have a document at different places of an index, because it is being written. Read again it belongs to neither of those that were looked at,
  and is left out of both.
check: linearizable
campaign: storm fuzz scenarios/documents-are-found-whatever-fails.yaml
edits:
  - item: Coordinator::scan_in_epoch
    replace: |-
      for row in merged
    with: |-
      let mut first_at = BTreeMap::new();
      for row in merged
  - item: Coordinator::scan_in_epoch
    replace: |-
      Merged::Differs(at) => _ = differing.insert(listing.key(&at)),
    with: |-
      Merged::Differs(at) => {
          differing.insert(listing.key(&at));
          first_at.entry(listing.key(&at)).or_insert(at);
      }
  - item: Coordinator::scan_in_epoch
    replace: |-
      let at = value.as_ref().and_then(|value| listing.place(key, value));
    with: |-
      let at = value.as_ref().and_then(|value| listing.place(key, value)).filter(|at| *at == first_at[key]);
