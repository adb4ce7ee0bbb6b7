title: the next page of cells counts its column anew
origin: >-
  Bigtable (OSDI 2006, section 2): a family keeps so many versions, and readers want the latest few; a page may end
  within a column
mechanism: >-
  The next page is asked for without saying how many newer cells the reader has got already: it returns as many again,
  which are too old.
check: stale_reads
campaign: storm fuzz scenarios/rows-in-order-are-found-from-both-ends-wherever-a-page-ends.yaml
edits:
  - item: merge
    replace: |-
      let (newer, taken) = picker.counted_before(key);
      Resume { key: key.clone(), newer, taken }
    with: |-
      let _ = picker;
      Resume { key: key.clone(), ..Resume::default() }
