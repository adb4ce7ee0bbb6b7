title: an item removed from a cart reappears
origin: >-
  the shopping cart of Dynamo (SOSP 2007): deleted items resurface
mechanism: >-
  The replica that accepts a write removes the local siblings covered by the client's causal context, but does not
  record that the context also covers other replicas' siblings.
check: resurrections
campaign: storm fuzz scenarios/siblings-cart-removals.yaml
blind: true
edits:
  - item: Siblings::update
    replace: |-
      self.seen.extend(knowing);
    with: |-
      let _ = knowing;
