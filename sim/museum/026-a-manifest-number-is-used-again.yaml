title: the number of a manifest is used again
origin: >-
  RocksDB HISTORY: a manifest number was used again, and recovery overwrote the file
mechanism: >-
  The next manifest gets one more than the one that CURRENT names. A crash before CURRENT was switched leaves a
  file of that number, and no opening gets past it.
check: opens again
campaign: storm crashes
edits:
  - item: begin_manifest
    replace: |-
      let named = entries.iter().filter_map(|entry| version::manifest_number(&entry.name)).max().unwrap_or(0);
      let number = named.max(content.as_ref().map_or(0, |content| content.number)) + 1;
    with: |-
      let number = content.as_ref().map_or(0, |content| content.number) + 1;
