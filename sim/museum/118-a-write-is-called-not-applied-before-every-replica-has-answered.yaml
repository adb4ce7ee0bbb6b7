title: a write is reported as not applied before every replica has responded
origin: >-
  Scylla 7258 is of this kind: a definite failure, and the write appears later. The mechanism is specific to this
  design: reads fail once too few replicas can respond, and the same logic looks correct for writes.
mechanism: >-
  Two of three replicas definitely reject a write (overload, clock), and the third is slow. With no majority possible,
  the coordinator immediately reports not applied. The third replica then stores the write, and the next read that
  reaches it returns and propagates it.
check: a write reported as not applied never appears
campaign: not known
edits:
  - item: WriteOperation::on_answer
    replace: |-
      let has_all = self.answered.len() == self.report.answers.len();
    with: |-
      let has_all = self.answered.len() - self.stored() > self.report.answers.len() - self.report.required;
