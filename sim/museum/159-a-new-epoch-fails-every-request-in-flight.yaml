title: a new epoch fails every request in flight
origin: >-
  this design: a request from another epoch was rejected, and the client's operation failed
mechanism: >-
  A request that encounters a newer epoch is not retried in it, and the client gets an unknown outcome.
check: availability
campaign: storm run over the library
edits:
  - item: NodeContext::follow
    replace: |-
      let (group, epoch) = (self.group.as_ref()?, newer_epoch?);
    with: |-
      let (group, epoch) = (self.group.as_ref()?, newer_epoch.filter(|_| false)?);
