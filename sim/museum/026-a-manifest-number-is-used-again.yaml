title: a manifest number is reused
origin: >-
  RocksDB HISTORY: a manifest number was used again, and recovery overwrote the file
mechanism: >-
  The next manifest gets the number in CURRENT plus one. A crash before CURRENT is switched leaves a file with that
  number, and every later open fails.
check: the database reopens
campaign: storm crashes
edits:
  - item: begin_manifest
    replace: |-
      let named = entries.iter().filter_map(|entry| version::manifest_number(&entry.name)).max().unwrap_or(0);
      let number = named.max(content.as_ref().map_or(0, |content| content.number)) + 1;
    with: |-
      let number = content.as_ref().map_or(0, |content| content.number) + 1;
