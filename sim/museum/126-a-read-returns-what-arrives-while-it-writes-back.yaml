title: a read returns what arrives while it writes back
origin: our own design invites it; the rule that it breaks is that of Attiya, Bar-Noy and Dolev (1995)
mechanism: >-
  While a read writes the newest version that it found back to a majority, a late replica answers with a version that is newer
  still. The read returns that one, which nobody but the late replica holds, and counts the holders of the older one for it. A
  read that begins afterwards and asks the others gets the older version: time runs backwards. It takes two writes of one key
  under way at once, and a replica that is slower than the rest.
check: linearizability (no read goes back behind what an earlier read returned)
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
