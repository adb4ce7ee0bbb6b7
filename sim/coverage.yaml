# Functions of the engine and the cluster that no simulated run reaches, and why none need: `storm coverage` reads it.
#
# A line under `code` is a file, or a file and a function; `*` stands for any letters. A reason begins with one of
#   production only   people, their files and their commands: there is nothing that a seed could change
#   tests only        `cargo test` calls it
#   elsewhere         another command of `storm` calls it, and no engine is at work there
#   cannot happen     and what would have to be wrong
# What clients, operators or faults can bring about belongs into a workload, not here.

- reason: "production only: the way to the operating system; runs have clocks, disks, tasks and networks of their own"
  code:
    - engine/src/world/real/*
    - cluster/node/src/world/real/*
    - engine/src/world/disk.rs DiskError::from_io

- reason: "production only: node.yaml, and sizes as people write them, which `stormglass` reads before a node is there"
  code:
    - cluster/node/src/config.rs
    - cluster/node/src/text.rs yaml_fault
    - engine/src/quantity.rs

- reason: "production only: `stormglass inspect` prints files for people"
  code:
    - engine/src/inspect/*
    - engine/src/format/segment.rs is_segment
    - cluster/node/src/replica/keys.rs readable_key

- reason: "production only: `stormglass` on a folder without a cluster; `storm syscalls` runs it with power lost"
  code:
    - cluster/node/src/embedded.rs
    - cluster/node/src/backup.rs backup
    - cluster/node/src/backup.rs backup_with_metadata
    - cluster/node/src/backup.rs open
    - cluster/node/src/backup.rs remove

- reason: "production only: `stormglass cluster` says what would move, from what a node has told"
  code:
    - cluster/node/src/metadata/moving.rs Metadata::planned
    - cluster/node/src/metadata/moving.rs Metadata::told

- reason: "production only: the data of nodes whose file fixed the members, which only earlier versions wrote"
  code:
    - cluster/node/src/node/ownership.rs misplaced
    - cluster/node/src/node/founding.rs of_fixed_members

- reason: "production only: the same calls for programs without an asynchronous runtime, which runs make directly"
  code:
    - engine/src/blocking.rs
    - engine/src/open.rs open

- reason: "production only: words for people, in logs, errors and commands"
  code:
    - engine/src/* *::fmt
    - cluster/node/src/* *::fmt
    - cluster/node/src/* *::expecting

- reason: "production only: the command line reads stamps that people type"
  code:
    - cluster/node/src/model/versioning/stamp.rs Stamp::from_str

- reason: "production only: reads logs whose records have no keyspaces, which only earlier versions wrote"
  code:
    - engine/src/format/operation.rs with_default_keyspace

- reason: "tests only: what every world must do, asked of the real and of the simulated one"
  code:
    - engine/src/world/contract/*
    - cluster/node/src/world/contract.rs

- reason: "tests only: tables and runs of tables made by hand"
  code:
    - engine/src/shape/run.rs Run::of
    - engine/src/shape/run.rs Run::with
    - engine/src/shape/run.rs Run::with_edit
    - engine/src/shape/run.rs Run::bytes_overlapping
    - engine/src/shape/mod.rs Shape::max_sequence
    - engine/src/table/mod.rs TableOptions::default
    - cluster/node/src/protocol/ring/placement.rs Placement::shares
    - cluster/node/src/protocol/ring/placement.rs Placement::with_new_disks

- reason: "elsewhere: `storm amplify` chooses with it among tables that hold no data"
  code:
    - engine/src/compaction/filters.rs false_positive_rate
    - engine/src/shape/facts.rs TableFacts::facts

- reason: "cannot happen: only after a task of the engine has panicked, which fails a run at once"
  code:
    - engine/src/db/commit.rs abandon
    - engine/src/db/commit.rs turn_away
    - engine/src/db/core.rs Core::lost_answer
    - engine/src/db/watch.rs reason

- reason: "cannot happen: a block whose checksum was right holds entries that cannot be read"
  code:
    - engine/src/table/cursor.rs TableCursor::handle_of_held

- reason: "cannot happen: only after four billion files, or when another process writes to the log of a locked folder"
  code:
    - engine/src/backup/mod.rs numbers_used_up
    - engine/src/wal/recovery.rs numbers_used_up
    - engine/src/wal/writer.rs Writer::error

- reason: "cannot happen: the compiler evaluates it"
  code:
    - engine/src/format/properties.rs number
