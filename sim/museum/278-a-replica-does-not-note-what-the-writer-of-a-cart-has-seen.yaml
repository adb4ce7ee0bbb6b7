title: something that was taken out of a cart is in it again
origin: >-
  the shopping cart of Dynamo (SOSP 2007): deleted items resurface
mechanism: >-
  The replica that takes a write removes the values that its client knew where it has them itself, and does not note
  that those of others are known, too.
check: resurrections
campaign: storm fuzz scenarios/what-is-taken-out-of-a-cart-stays-out.yaml
blind: true
edits:
  - item: Siblings::update
    replace: |-
      self.seen.extend(knowing);
    with: |-
      let _ = knowing;
