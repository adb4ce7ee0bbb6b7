title: an item removed from a cart reappears because it was stored twice
origin: >-
  Riak, riak_kv 1188: a coordinator that is silent is replaced by another one
mechanism: >-
  A replica that does not respond within half of the timeout is skipped, and the next one creates the value. If the
  first also stored it, there are two siblings, and a client that removes one does not know of the other.
check: resurrections
campaign: storm fuzz scenarios/siblings-cart-removals.yaml
blind: true
edits:
  - item: Coordinator::begin_update
    replace: |-
      let mut refused = Vec::new();
    with: |-
      let (mut refused, mut is_silent) = (Vec::new(), false);
  - item: Coordinator::begin_update
    replace: |-
      let Some(reply) = self.update_on(node, update, left).await else {
          self.last_replies.forget(node);
          let reason =
              format!("timed out waiting for {node}; read the key to find out whether the write was applied");
          return Err(Error::unknown(ErrorCode::Timeout, reason).into());
      };
    with: |-
      let Some(reply) = self.update_on(node, update, left / 2).await else {
          refused.push(format!("timed out waiting for {node}"));
          is_silent = true;
          continue;
      };
  - item: Coordinator::begin_update
    replace: |-
      || Error::not_applied(ErrorCode::Unavailable, reason)
    with: |-
      || Error::not_applied(ErrorCode::Unavailable, reason).unknown_if(is_silent)
