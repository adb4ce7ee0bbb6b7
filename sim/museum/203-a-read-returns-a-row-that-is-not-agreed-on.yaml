title: a read returns a row that is not agreed on yet
origin: >-
  our own design: a read that finds replicas divided has the newest row accepted before it answers
mechanism: >-
  The newest row of a majority is the answer, also when only one replica has it. A later read that does not hear of that replica goes back.
check: linearizable
campaign: storm fuzz scenarios/a-read-returns-what-is-there-to-stay.yaml
edits:
  - item: Coordinator::look
    replace: |-
      Some((row, true)) => return agreement.proposer.seen(row).map(|ended| Round::Ended(ended, None)),
      Some((_, false)) => return None,
    with: |-
      Some((row, _)) => return agreement.proposer.seen(row).map(|ended| Round::Ended(ended, None)),
