# What scenarios/compaction-leveled-slow-disk.yaml shows of the real engine.
name: leveled compaction on a slow disk
workload: { keys: 4000, value_bytes: 4000, overwrites: 500, rate: 100 }
engine: { memtable: 64KiB, strategy: { kind: leveled, fanout: 4, base_bytes: 32768, table_bytes: 65536 } }
disk: { rate: 4500kB }
