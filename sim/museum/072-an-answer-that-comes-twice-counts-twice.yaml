title: a duplicate response counts twice
origin: >-
  classic mistake of quorum systems: counting messages, not members
mechanism: >-
  Acknowledgements are counted per message. A duplicated frame lets one replica form a quorum.
check: lost writes; stale reads; linearizable
campaign: storm run over the library
edits:
  - item: WriteOperation
    replace: |-
      answered: BTreeMap<NodeId, WriteAnswer>,
    with: |-
      answered: BTreeMap<NodeId, WriteAnswer>,
      stored: usize,
  - item: WriteOperation::new
    replace: |-
      Self { report, newer_epoch: None, counted: counted.into(), answered: BTreeMap::new() }
    with: |-
      Self { report, newer_epoch: None, counted: counted.into(), answered: BTreeMap::new(), stored: 0 }
  - item: WriteOperation::on_answer
    replace: |-
      if !self.report.answers.contains_key(&from) || self.answered.contains_key(&from) {
          return None;
      }
    with: |-
      if !self.report.answers.contains_key(&from) {
          return None;
      }
  - item: WriteOperation::on_answer
    replace: |-
      self.answered.insert(from, answer);
    with: |-
      self.stored += usize::from(answer.is_stored());
      self.answered.insert(from, answer);
  - item: WriteOperation::on_answer
    replace: |-
      let has_stored = |node: NodeId| self.answered.get(&node).is_some_and(WriteAnswer::is_stored);
      let quorum = self.counted.quorum();
      let is_fenced = quorum.is_fenced(quorum.by_nodes(has_stored), self.report.required);
      if is_fenced && quorum.is_written(quorum.by_nodes(has_stored), self.report.required) {
          return Some(Ok(()));
      }
    with: |-
      if self.stored >= self.report.required {
          return Some(Ok(()));
      }
