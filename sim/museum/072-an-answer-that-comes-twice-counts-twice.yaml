title: a duplicate response counts twice
origin: >-
  classic mistake of quorum systems: counting messages, not members
mechanism: >-
  Acknowledgements are counted per message. A duplicated frame lets one replica form a quorum.
check: lost writes; stale reads; linearizable
campaign: storm fuzz scenarios/network-duplicate-ack.yaml
edits:
  - item: WriteOperation::on_answer
    replace: |-
      || self.answered.contains_key(&from)
    with: ""
  - item: WriteOperation::on_answer
    replace: |-
      self.answered.insert(from, answer);
    with: |-
      let is_duplicate = self.answered.contains_key(&from);
      self.answered.insert(if is_duplicate { NodeId(u16::MAX - self.answered.len() as u16) } else { from }, answer);
  - item: WriteOperation::on_answer
    replace: |-
      is_fenced && quorum.is_written(quorum.by_nodes(has_stored), self.report.required)
    with: |-
      self.answered.values().filter(|answer| answer.is_stored()).count() >= self.report.required
  - item: WriteOperation::on_answer
    replace: |-
      self.answered.len() == self.report.answers.len()
    with: |-
      self.report.answers.keys().all(|node| self.answered.contains_key(node))
