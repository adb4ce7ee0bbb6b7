title: the next page of a scan skips its first key
origin: >-
  Cassandra 13405 and 8421: rows were missed after paging
mechanism: >-
  A full page returns the start of the next one. The read-ahead key is treated as the page's last key, so the next page
  starts after it.
check: reads
campaign: storm crashes
edits:
  - item: page
    replace: |-
      page.next = Some(key);
    with: |-
      page.next = Some(Bytes::from([&key[..], &[0]].concat()));
