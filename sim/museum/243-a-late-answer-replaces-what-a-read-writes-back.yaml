title: a quorum read returns a value that only one replica has, and a later read returns the older one
origin: >-
  this design: a read returns what a majority holds, by writing it back first if necessary
  (cluster/node/src/coordinator/read.rs)
mechanism: >-
  During a write-back, a late response with a newer row replaces the result. Replicas that acknowledge the older row are
  counted for the newer one.
check: linearizable
campaign: storm fuzz scenarios/repair-write-back-late-reply.yaml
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
