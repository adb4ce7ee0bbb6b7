title: what was written last is lost when a machine is switched off after its node was closed
origin: >-
  our own design: closing makes everything durable, whatever the durability of writes (cluster/src/node.rs)
mechanism: >-
  Closing ends the work on the log and leaves its end to the page cache. The next start finds it, unless the machine has
  lost power meanwhile.
check: stale_reads
campaign: storm fuzz scenarios/a-node-that-is-told-to-stop-leaves-nothing-unsynced.yaml
edits:
  - item: Committer::close
    replace: |-
      let mut sealed = self.writer.seal(core.published().plus(1)).await;
    with: |-
      let mut sealed = Ok(());
