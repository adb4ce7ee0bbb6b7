title: a node that was gone once stays so
origin: >-
  our own design: nodes know who is there
mechanism: >-
  Whoever was gone is there again only for those who hear of it first; the others go on without it.
check: comes to rest
campaign: storm fuzz swarm
edits:
  - item: Swim
    replace: |-
      known: BTreeSet<NodeId>,
    with: |-
      known: BTreeSet<NodeId>,
      lost: BTreeSet<NodeId>,
  - item: Swim::new
    replace: |-
      Self { foca, timers: BTreeMap::new(), last_timer: 0, known: BTreeSet::new() }
    with: |-
      Self { foca, timers: BTreeMap::new(), last_timer: 0, known: BTreeSet::new(), lost: BTreeSet::new() }
  - item: Swim::gone
    replace: |-
      self.known.difference(&there).copied().collect()
    with: |-
      let gone: BTreeSet<NodeId> = self.known.difference(&there).copied().collect();
      self.lost.extend(&gone);
      self.lost.clone()
