title: a read fails once rejections equal the required responses
origin: a risk in this design; for a majority of an odd number of replicas the two counts are the same
mechanism: >-
  A read fails when as many replicas have rejected it as it needs responses, instead of when too few remain. At the
  default level with three or five replicas these coincide. At `one` the first rejection fails the read, so one replica
  with a corrupt block or an exhausted memory budget fails reads that any of the three could serve.
check: a read succeeds while enough replicas for its consistency level can respond
campaign: storm fuzz scenarios/disk-read-error-at-one.yaml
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
