title: a write is called not applied before every replica has answered
origin: >-
  Scylla 7258 is of this kind: a definite failure, and the write appears later. The way there is our own: reads
  give up as soon as too few can still answer, and a write that does the same looks just as right.
mechanism: >-
  Of three replicas two refuse a write for certain (overloaded, clock), the third is slow. The coordinator sees
  that no majority can be had any more and reports at once that the write was not applied and will not be. The
  third replica stores it afterwards; the next read that hears of it returns it and writes it to the others.
check: >-
  what is reported as not applied never appears
campaign: not known
edits:
  - item: WriteOperation::on_answer
    replace: |-
      let has_all = self.answered.len() == self.report.answers.len();
    with: |-
      let has_all = self.answered.len() - self.stored() > self.report.answers.len() - self.report.required;
