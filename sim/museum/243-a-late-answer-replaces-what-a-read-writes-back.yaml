title: a read at quorum returns a value that one replica alone has, and a later read returns the older one
origin: >-
  our own design: a read returns what a majority holds, by writing it back first where need be
  (cluster/src/coordinator/read.rs)
mechanism: >-
  While a row is written back, a late answer with a newer one replaces it. Replicas that confirm have the older row, and
  are counted for the newer.
check: linearizable
campaign: storm fuzz scenarios/an-answer-that-comes-during-a-write-back-is-not-returned.yaml
blind: true
edits:
  - item: ReadOperation::on_row
    replace: |-
      match self.phase {
          Phase::Gathering => {
              if let Some(row) = row.filter(|_| self.counted.serves(from)) {
                  match merge(self.newest.as_ref(), &row, 0) {
                      Merged::Held => {}
                      Merged::Incoming => self.newest = Some(row),
                      Merged::Both(both) => self.newest = Some(both),
                  }
              }
              let is_enough = self.is_read() && self.is_recent();
              if is_enough { self.gathered() } else { self.in_vain() }
          }
          // A late answer shows that this replica needs no write-back; the answer itself stays what it was.
          Phase::WritingBack => self.confirmed(),
          Phase::Decided => None,
      }
    with: |-
      if let Some(row) = row.filter(|_| self.phase != Phase::Decided && self.counted.serves(from)) {
          match merge(self.newest.as_ref(), &row, 0) {
              Merged::Held => {}
              Merged::Incoming => self.newest = Some(row),
              Merged::Both(both) => self.newest = Some(both),
          }
      }
      match self.phase {
          Phase::Gathering => {
              let is_enough = self.is_read() && self.is_recent();
              if is_enough { self.gathered() } else { self.in_vain() }
          }
          // A late answer shows that this replica needs no write-back; the answer itself stays what it was.
          Phase::WritingBack => self.confirmed(),
          Phase::Decided => None,
      }
