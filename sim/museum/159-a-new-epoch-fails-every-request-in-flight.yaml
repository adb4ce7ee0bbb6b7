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
      let epoch = newer_epoch?;
    with: |-
      let epoch = newer_epoch.filter(|_| false)?;
