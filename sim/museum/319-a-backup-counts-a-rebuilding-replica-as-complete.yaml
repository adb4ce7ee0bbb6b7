title: a backup counts a rebuilding replica as complete
origin: "this design: the coverage of a backup that leaves nodes out"
mechanism: >-
  A backup leaves out a node that is down while another replica's new disk is being rebuilt. The empty disk counts as a
  holder, so the backup claims to cover quorum writes. A write that the absent node and the lost disk acknowledged is
  missing after the restore.
check: a backup contains the writes that it claims to cover
campaign: ""
blind: true
edits:
  - item: Coverage::of
    replace: |-
      excluded.contains(&node) || placement.is_filling(node, placement.disk(node).number)
    with: |-
      excluded.contains(&node)
