title: a new disk goes on in the name of the old one
origin: >-
  our own design: values that were written without knowing of each other are kept
mechanism: >-
  A node whose disk was replaced counts its writes as those of the disk before, so that they seem to know what that disk
  had (Riak: kv679).
check: lost writes
campaign: storm fuzz swarm
edits:
  - item: Replica::update
    replace: |-
      let actor = Actor { node: self.node, disk: self.disk.load(std::sync::atomic::Ordering::Acquire), life };
    with: |-
      let actor = Actor { node: self.node, disk: 0, life: life.min(0) };
