title: a read does not wait for its write-back
origin: Attiya, Bar-Noy and Dolev (1995); read repair in Dynamo and Cassandra, which is no write-back
mechanism: >-
  A quorum read that finds the newest version on only one replica returns it immediately and repairs the others
  afterwards. The next read may miss it.
check: monotonic reads; linearizable
campaign: storm run over the library
edits:
  - item: ReadOperation::gathered
    replace: |-
      self.phase = Phase::WritingBack;
      if let Some(answer) = self.confirmed() {
          return Some(answer);
      }
    with: |-
      self.phase = Phase::Decided;
      if self.report.required > 0 {
          return Some(ReadStep::Answer(self.chosen()));
      }
