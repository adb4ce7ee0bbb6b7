title: an accepted loss skips the rebuild of every keyspace
origin: a Stormglass bug in 0.1.2
mechanism: >-
  After accept-loss for a keyspace with one replica, the new disk also serves the other keyspaces, without their rows.
check: stale reads; linearizable
campaign: storm fuzz scenarios/rebuild-accept-loss.yaml
edits:
  - item: Metadata::accept_loss
    replace: |-
      if self.has_rule(Rule::Handover)
    with: |-
      if self.has_rule(Rule::Handover) && self.filling(node).is_err()
  - item: Round::run
    replace: |-
      let sources = self.plan().sources();
    with: |-
      let sources = {
          let plan = self.plan();
          if plan.progress().is_some_and(|progress| progress.is_hopeless) { Default::default() } else { plan.sources() }
      };
