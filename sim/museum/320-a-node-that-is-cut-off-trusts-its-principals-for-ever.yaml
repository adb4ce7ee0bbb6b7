title: a node that is cut off trusts its principals for ever
origin: "this design: the revocation timeout"
mechanism: >-
  The node ignores how long ago the metadata leader confirmed its principals. While it is cut off, it accepts revoked
  tokens for as long as the partition lasts.
check: access control
campaign: ""
edits:
  - item: NodeContext::confirmed_principals
    replace: |-
      self.world.clock().now().saturating_since(at) < security.policy.revocation_timeout
    with: |-
      self.world.clock().now() >= at && !security.policy.revocation_timeout.is_zero()
