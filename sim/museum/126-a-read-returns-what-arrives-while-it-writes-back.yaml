title: a read returns a version that arrives during its write-back
origin: a risk in this design; the rule that it breaks is that of Attiya, Bar-Noy and Dolev (1995)
mechanism: >-
  While a read writes the newest version back to a majority, a late replica responds with a newer one. The read returns
  that version, which only the late replica has, and counts the older version's holders for it. A later read of the
  others returns the older version. Needs two concurrent writes to a key and a slow replica.
check: linearizability (no read is older than an earlier one)
campaign: storm fuzz
edits:
  - item: ReadOperation::on_row
    replace: |-
      Phase::WritingBack => self.confirmed(),
    with: |-
      Phase::WritingBack => {
          // A late answer may know of something newer.
          if stamp_of(row.as_ref()) >= stamp_of(self.newest.as_ref()) {
              self.newest = row;
          }
          self.confirmed()
      }
