title: a snapshot is struck off the list with another
origin: >-
  our own design; the slip is the old one of taking the length of a list for an identity
mechanism: >-
  Snapshots of one sequence and one instant are told apart by how many there were when each was taken. After one was
  dropped the next gets the number of one that still lives, and takes its place in the list. When either is dropped both are
  forgotten, and merges drop the versions that the other still reads.
check: >-
  a snapshot shows the same data for as long as it is held, whatever is flushed and merged meanwhile
campaign: not known
edits:
  - item: Registry::take
    replace: |-
      Place { sequence: published(), taken: now, number }
    with: |-
      Place { sequence: published(), taken: now, number: live.len() as u64 }
