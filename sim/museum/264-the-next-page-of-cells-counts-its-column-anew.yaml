title: the next page of cells restarts its column's version count
origin: >-
  Bigtable (OSDI 2006, section 2): a family keeps so many versions, and readers want the latest few; a page may end
  within a column
mechanism: >-
  The request for the next page omits how many newer cells the reader already has, so it returns that many extra cells,
  which are too old.
check: stale_reads
campaign: storm fuzz scenarios/scan-ordered-rows.yaml
edits:
  - item: merge
    replace: |-
      let (newer, taken) = picker.counted_before(key);
      Resume { key: key.clone(), newer, taken }
    with: |-
      let _ = picker;
      Resume { key: key.clone(), ..Resume::default() }
