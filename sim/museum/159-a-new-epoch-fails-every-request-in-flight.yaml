title: a new epoch fails every request in flight
origin: >-
  our own design: whoever spoke of another epoch was refused, and the client with it
mechanism: >-
  A request that meets a newer epoch is not begun again in it, and its client is told that nobody knows what became of it.
check: availability
campaign: storm run over the library
edits:
  - item: Shared::follow
    replace: |-
      let (group, epoch) = (self.group.as_ref()?, newer_epoch?);
    with: |-
      let (group, epoch) = (self.group.as_ref()?, newer_epoch.filter(|_| false)?);
