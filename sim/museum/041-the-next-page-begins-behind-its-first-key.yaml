title: the next page of a scan begins behind its first key
origin: >-
  Cassandra 13405 and 8421: rows were missed after paging
mechanism: >-
  A page ends when it is full and says where the next one begins. The key that was read ahead is taken for the
  last of the page, so the next one begins behind it.
check: reads
campaign: storm crashes
edits:
  - item: page
    replace: |-
      page.next = Some(key);
    with: |-
      page.next = Some(Bytes::from([&key[..], &[0]].concat()));
