title: a new disk reuses the old disk's actor id
origin: >-
  this design: concurrent writes are kept as siblings
mechanism: >-
  A node with a replaced disk issues dots under the previous disk's id, so its writes appear to supersede that disk's
  values (Riak: kv679).
check: lost writes
campaign: storm fuzz swarm
edits:
  - item: Replica::update
    replace: |-
      let actor = Actor { node: self.node, disk: self.disk.load(std::sync::atomic::Ordering::Acquire), life };
    with: |-
      let actor = Actor { node: self.node, disk: 0, life: life.min(0) };
