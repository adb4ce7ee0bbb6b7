title: two versions of a key in one page are both merged with an older one
origin: >-
  found in this code by the scenario below: hints hold one row for each write that was missed
mechanism: >-
  A page of rows is merged with the stored rows and written as one batch. Of two versions of a key, the last in the page
  wins regardless of age, and indexes keep the other's entries.
check: comes to rest
campaign: storm fuzz scenarios/hints-full-disk.yaml
edits:
  - item: Replica::take
    replace: |-
      rows.iter().position(|(key, _)| !keys.insert(key))
    with: |-
      rows.iter().position(|(key, _)| !keys.insert(key) && fills)
