# Engine and cluster functions that no simulated run reaches, with the reason for each. `cargo coverage` reads this file.
#
# A line under `code` is a file, or a file and a function; `*` is a wildcard. A reason begins with one of
#   production only   real I/O, configuration and commands, which no seed affects
#   tests only        `cargo test` calls it
#   elsewhere         another `storm` command calls it, without running an engine
#   cannot happen     followed by the failure that it would take
# Code that clients, operators or faults can reach needs a workload, not an entry here.

- reason: "production only: calls the operating system; runs use simulated clocks, disks, tasks and networks"
  code:
    - engine/world/src/real/*
    - cluster/protocol/src/network/*

- reason: "production only: parses node.yaml and human-readable sizes before a node starts"
  code:
    - cluster/node/src/config.rs
    - cluster/node/src/config/compaction.rs
    - cluster/node/src/config/raw.rs
    - cluster/node/src/config/security.rs

- reason: "production only: `stormglass inspect` prints the contents of files"
  code:
    - engine/lsm/src/inspect/*
    - engine/lsm/src/format/segment.rs is_segment
    - cluster/node/src/replica/keys.rs readable_key

- reason: "production only: `stormglass` on a directory without a cluster; `storm syscalls` tests it under power loss"
  code:
    - cluster/node/src/embedded.rs
    - cluster/node/src/backup.rs backup
    - cluster/node/src/backup.rs remove
    - cluster/node/src/backup/store.rs backup*
    - cluster/node/src/backup/store.rs open
    - cluster/node/src/backup/store.rs remove

- reason: "production only: `stormglass cluster` previews a rebalance from a node's metadata"
  code:
    - cluster/metadata/src/machine/rebalance.rs Metadata::planned

- reason: "production only: the text of cluster version 1, which only 0.1.1 wrote, and of oversized rejections; tests pin each variant"
  code:
    - cluster/metadata/src/machine/stored_text.rs refused
    - cluster/metadata/src/machine/stored_text.rs done

- reason: "production only: blocking wrappers; runs call the asynchronous API directly"
  code:
    - engine/lsm/src/blocking.rs
    - engine/lsm/src/open.rs open

- reason: "production only: formats text for logs, errors and commands"
  code:
    - engine/lsm/src/* *::fmt
    - cluster/* *::fmt
    - cluster/* *::expecting

- reason: "production only: the command line parses timestamps"
  code:
    - cluster/model/src/versioning/stamp.rs Stamp::from_str

- reason: "production only: reads logs whose records have no keyspaces, which only earlier versions wrote"
  code:
    - engine/lsm/src/format/operation.rs with_default_keyspace

- reason: "tests only: hand-built tables, sorted runs and placements"
  code:
    - engine/lsm/src/shape/run.rs Run::of
    - engine/lsm/src/shape/run.rs Run::with
    - engine/lsm/src/shape/run.rs Run::with_edit
    - engine/lsm/src/shape/run.rs Run::bytes_overlapping
    - engine/lsm/src/shape/mod.rs Shape::max_sequence
    - engine/lsm/src/table/mod.rs TableOptions::default
    - cluster/metadata/src/ring/placement.rs Placement::shares
    - cluster/metadata/src/ring/placement.rs Placement::with_new_disks

- reason: "elsewhere: `storm amplify` uses it to model tables without data"
  code:
    - engine/lsm/src/compaction/filters.rs false_positive_rate
    - engine/lsm/src/shape/facts.rs TableFacts::facts

- reason: "cannot happen: only after a task of the engine has panicked, which fails a run at once"
  code:
    - engine/lsm/src/db/commit/mod.rs abandon
    - engine/lsm/src/db/commit/mod.rs turn_away
    - engine/lsm/src/db/core.rs Core::lost_answer
    - engine/lsm/src/db/watch.rs reason

- reason: "cannot happen: a block with a valid checksum has malformed entries"
  code:
    - engine/lsm/src/table/cursor.rs TableCursor::handle_of_held

- reason: "cannot happen: only after four billion files, or when another process writes to the log of a locked directory"
  code:
    - engine/lsm/src/backup/mod.rs numbers_used_up
    - engine/lsm/src/wal/recovery.rs numbers_used_up
    - engine/lsm/src/wal/writer.rs Writer::error

- reason: "cannot happen: the compiler evaluates it"
  code:
    - engine/lsm/src/format/properties.rs number
