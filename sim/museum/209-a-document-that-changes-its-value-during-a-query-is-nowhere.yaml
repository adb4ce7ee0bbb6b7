title: a document that changes during a query is omitted
origin: >-
  this design: a row that is read again is found where its newest version belongs
mechanism: >-
  During a write, replicas have a document at different index positions. When re-read, it belongs at neither position
  and is omitted from both.
check: linearizable
campaign: storm fuzz scenarios/documents-index-under-faults.yaml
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
      let at = value.as_ref().and_then(|newest| listing.place(key, &newest.value.value));
    with: |-
      let at = value.as_ref().and_then(|newest| listing.place(key, &newest.value.value)).filter(|at| *at == first_at[key]);
