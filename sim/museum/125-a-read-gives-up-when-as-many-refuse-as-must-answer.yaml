title: a read gives up when as many refuse as must answer
origin: our own design invites it; for a majority of an odd number of replicas the two counts are the same
mechanism: >-
  A read fails as soon as as many replicas have refused as it needs answers from, instead of when too few are left to answer.
  With the default level and three or five replicas that is the same moment. At level `one` the first refusal fails the read,
  although the other replicas hold the row and would have said so: while one replica cannot read a damaged block, or has no room,
  it makes reads fail that need any one of three.
check: a read succeeds while as many replicas as its level asks for can answer
campaign: storm fuzz
edits:
  - item: ReadOperation::in_vain
    replace: |-
      if can_still_answer >= self.report.required && self.awaits_answers() {
          return None;
      }
    with: |-
      if self.refused.len() < self.report.required && self.awaits_answers() {
          return None;
      }
