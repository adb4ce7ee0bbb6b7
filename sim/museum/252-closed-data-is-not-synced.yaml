title: the last writes are lost if a machine powers off after a clean shutdown
origin: >-
  this design: closing makes everything durable, whatever the durability of writes (cluster/node/src/node.rs)
mechanism: >-
  Shutdown leaves the tail of the WAL in the page cache. The next start finds it, unless the machine lost power in
  between.
check: stale_reads
campaign: storm fuzz scenarios/crash-graceful-shutdown.yaml
edits:
  - item: Committer::close
    replace: |-
      let mut sealed = self.writer.seal(core.published().plus(1)).await;
    with: |-
      let mut sealed = Ok(());
