title: a proposer builds on the row with the lowest ballot
origin: >-
  this design: of the rows that a majority reports, the one with the highest ballot may be chosen
mechanism: >-
  An inverted comparison makes a proposer pick the row with the lowest ballot, which undoes later writes.
check: linearizable; stale reads; resurrections
campaign: storm fuzz scenarios/cas-conflicting-writes.yaml
edits:
  - item: Proposer::newest
    replace: |-
      rows.reduce(|newest, row| if covers(newest, row) { newest } else { row })
    with: |-
      rows.reduce(|newest, row| if covers(row, newest) { newest } else { row })
