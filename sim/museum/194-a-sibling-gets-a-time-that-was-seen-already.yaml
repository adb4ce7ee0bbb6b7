title: a value with siblings that arrives out of order gets a dot that its replica has passed already
origin: >-
  our own design: values that were written without knowing of each other are all kept
mechanism: >-
  The dot of a new value is the time of its coordinator, also when the replica has made a later one before. Every other
  replica takes such a value for one that was replaced, and the next merge deletes it everywhere: an acknowledged write
  disappears without anybody having overwritten it.
check: acknowledged sibling lost
campaign: storm fuzz swarm
edits:
  - item: Siblings::update
    replace: |-
      *last = time.max(*last + 1);
      let dot = (actor, *last);
    with: |-
      *last = time.max(*last);
      let dot = (actor, time);
