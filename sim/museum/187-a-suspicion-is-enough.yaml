title: a node that was once down stays marked as down
origin: >-
  this design: the failure detector
mechanism: >-
  Only the first nodes to hear of a node's return mark it as up; the others continue without it.
check: comes to rest
campaign: storm fuzz swarm
edits:
  - item: Swim::gone
    replace: |-
      self.known.difference(&there).copied().collect()
    with: |-
      thread_local!(static LOST: std::cell::RefCell<BTreeMap<(u16, u64), BTreeSet<NodeId>>> = Default::default());
      let own = self.foca.identity();
      LOST.with_borrow_mut(|lost| {
          let lost = lost.entry((own.node, own.began_micros)).or_default();
          lost.extend(self.known.difference(&there));
          lost.clone()
      })
