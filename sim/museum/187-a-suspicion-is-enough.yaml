title: a node that was once down stays marked as down
origin: >-
  this design: the failure detector
mechanism: >-
  Only the first nodes to hear of a node's return mark it as up; the others continue without it.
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
