title: a node with a slow clock returns cells past their family's retention
origin: >-
  this design: cells expire by the majority's time (kinds/wide/read.rs, as_most_say); written from the mechanism alone
mechanism: >-
  Cell expiry is decided by the coordinator's clock instead of the majority's. If that clock was frozen or stepped back,
  the node returns expired cells that other nodes no longer show.
check: expired cells are not returned
campaign: storm fuzz scenarios/columns-clock-skew.yaml
blind: true
edits:
  - item: CellReader::cells_in_epoch
    replace: |-
      let began = self.world.clock().now();
    with: |-
      let terms = Terms { now_micros: self.world.clock().wall().micros, ..terms };
      let began = self.world.clock().now();
