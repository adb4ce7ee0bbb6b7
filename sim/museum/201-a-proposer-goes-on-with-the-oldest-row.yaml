title: a proposer goes on with the oldest row
origin: >-
  our own design: of the rows that a majority tells of, the one with the highest ballot may be chosen
mechanism: >-
  Two rows are compared the wrong way round, so that a proposer builds on the one with the lowest ballot. What was written since is undone.
check: linearizable; stale reads; resurrections
campaign: storm fuzz scenarios/of-two-who-change-the-same-value-one-is-told-so.yaml
edits:
  - item: Proposer::newest
    replace: |-
      rows.reduce(|newest, row| if covers(newest, row) { newest } else { row })
    with: |-
      rows.reduce(|newest, row| if covers(row, newest) { newest } else { row })
