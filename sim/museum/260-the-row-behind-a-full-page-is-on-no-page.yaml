title: the row behind a full page is on no page
origin: >-
  the off-by-one of every program that turns pages: is the next key the last one that was given, or the first that was
  not?
mechanism: >-
  Where nodes hold different partitions, their answers together are more than a page. The page ends at the first row
  that has no room, and the next one begins behind it.
check: comes to rest
campaign: storm fuzz scenarios/documents-are-found-whatever-fails.yaml
edits:
  - item: merge
    replace: |-
      return (merged, Some(key.clone()));
    with: |-
      return (merged, Some(Bytes::from([&key[..], &[0]].concat())));
