# The change that helps leveled-on-a-slow-disk.yaml most, and what
# scenarios/compaction-tiered-slow-disk.yaml shows of the real engine.
name: tiered compaction on the same slow disk
workload: { keys: 4000, value_bytes: 4000, overwrites: 500, rate: 100 }
engine: { memtable: 64KiB, strategy: { kind: tiered, table_bytes: 65536 } }
disk: { rate: 4500kB }
