title: hints for one key overflow the stack
origin: a bug of 0.1.2
mechanism: >-
  A replica recurses once for each further version of a key in a page of hints.
check: no crash
campaign: storm fuzz hints-hot-key
edits:
  - item: Replica::take
    replace: |-
      count += self.take_distinct(distinct, fills).await?;
    with: |-
      count += self.take_distinct(distinct, fills).await? + Box::pin(self.take(std::mem::take(&mut rows), fills)).await?;
