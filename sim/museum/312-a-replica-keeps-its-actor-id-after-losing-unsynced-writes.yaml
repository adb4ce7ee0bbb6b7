title: a replica keeps its actor id after losing unsynced writes
origin: "this design: sibling actor ids change at each start with relaxed durability"
mechanism: >-
  With relaxed durability, one replica loses power and forgets a sibling that it created and that the other replicas
  store. Its next dot for that key has the same actor and covers the forgotten one, so every replica drops a value that no
  client replaced.
check: no lost siblings
campaign: ""
blind: true
edits:
  - item: Replica::update
    replace: |-
      (self.life + generation)
    with: |-
      generation
