title: a page of a scan reaches as far as its last partition
origin: >-
  Cassandra, rows that paging leaves out (BUGS.md, 28)
mechanism: >-
  A replica reads each of its partitions up to a limit, and says up to which key its page is complete. That is the end of the
  partition that it read last, not the lowest of all that were cut short. The rows of the others in between are in no page:
  the next one begins behind them.
check: >-
  a scan, page by page, returns every key that was there all the time
campaign: not known
edits:
  - item: Replica::scan
    replace: |-
      page.cut(next.slice(PREFIX_BYTES..));
    with: |-
      page.complete_until = Some(next.slice(PREFIX_BYTES..));
