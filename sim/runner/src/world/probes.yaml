# Every probe of the engine and the node, with how many of 10,000 generated seeds hit it. The search aims faults at the rare ones.
# A probe that a campaign cannot be expected to hit has the reason instead. To measure again:
#
#   storm fuzz swarm --seeds 1..10000 --out out/probes
#   storm report campaign out/probes --update-probes sim/runner/src/world/probes.yaml
"admission: a request is refused": 628
"admission: a request waits": 1343
"admission: a request waits for the confirmation of the disk": 77
"admission: a window opens for a longer distance": 130
"agenda: a row is proposed again for its feed": 2071
"agenda: the entry of a removed row is deleted": "it is too rare: none of 1,659 seeds with transactions hit it"
"backfill: another pass begins": 1939
"backfill: documents are converted": 1477
"backup: a hold is released": 2450
"backup: a hold lapses": 121
"backup: restored metadata is marked": 712
"backup: the internal keyspaces are held": 2461
"backup: the manifest is stored": 2662
"backup: the metadata is copied": 2663
"backup: the tables of a checkpoint are held": 5951
"cells: a new epoch interrupts reclaiming": 23
"cells: a page is cut at its limit": 94
"cells: a resumed column has evicted cells": "it is too rare: writes must fill a column between two pages, as in `sim/tests/costs/cells.rs`"
"cells: dropped cells are removed": 2325
"command: AcceptLoss": 138
"command: AddNode": 97
"command: AddNodeInZone": 6
"command: AddReplacement": "it is too rare: two campaigns counted 8 and 1 in 10,000 seeds"
"command: AlterFamilies": 690
"command: AlterKeyspace": 268
"command: ArchiveTable": 67
"command: Balance": 672
"command: CaughtUp": 81
"command: Compare": 1949
"command: CreateIndex": 3030
"command: CreateKeyspace": 3240
"command: CreateKeyspaceOfKind": 5603
"command: CreateKeyspaceOfModel": "Every data model of this build has a kind of its own, so no keyspace is created by the name of a model."
"command: DefineTable": 317
"command: DiskFilled": 616
"command: DiskRolledBack": "it is too rare: two campaigns counted 6 and 4 in 10,000 seeds"
"command: DiskStarted": 7025
"command: DrainNode": 372
"command: DropIndex": 1619
"command: DropKeyspace": 2470
"command: EnableTransactions": 4468
"command: FinishBuild": 5010
"command: GiveUpMoving": 49
"command: KnowDisk": 103
"command: LimitFeed": 741
"command: MakeUnique": 1707
"command: Migrate": 1945
"command: MoveNode": 1269
"command: MovePartitions": 456
"command: OpenGate": 224
"command: PartitionsFilled": 905
"command: Place": 925
"command: Reinstate": "it is too rare: two campaigns counted 6 and 2 in 10,000 seeds"
"command: ReleaseName": 229
"command: RemoveNode": 51
"command: ReplaceDisk": 608
"command: ReportLoss": "only `scrub --accept-loss` sends it, which no generated operator runs"
"command: Resize": 518
"command: RestoreSchemaVersion": 67
"command: ResumeNode": 337
"command: Rules": 991
"command: Set": 1430
"command: SetFeed": 4866
"command: SetPrincipal": 705
"command: SetReplication": 580
"command: SetSchema": 1317
"command: SetZone": 7
"command: Shrink": 16
"command: Truncate": 905
"command: UpgradeOffline": "only the disks of an old cluster need it, which `sim/tests/old_disks.rs` opens"
"command: Weigh": 252
"commit: a full disk refuses puts": 3047
"commit: a group finds no space for its append": 458
"commit: a group is refused before its append": 3524
"commit: a group is retried on the reserve": 2785
"commit: a lone write finds no space, and is queued": 339
"commit: a memtable is frozen": 9410
"commit: a memtable switch fails": 1184
"commit: a memtable switch is retried on the reserve": 284
"commit: a precondition cannot be read": 152
"commit: a precondition fails": 8104
"commit: an append or its sync fails": 2110
"commit: the final seal finds no space": 41
"commit: too many memtables await a flush": 1763
"compaction: a job fails": 2161
"compaction: a job makes way for a commit": "it is too rare: 2 of 409 seeds with machines hit it"
"compaction: a manifest edit fails": 434
"compaction: a merge cannot write its tables": 1663
"compaction: an output cannot be opened": 303
"compaction: reads have level 0 compacted early": 1792
"compaction: tables are dropped without a merge": 125
"compaction: tables move to another level": 2153
"compaction: the inputs of a failed job are set aside": 1823
"compaction: the inputs of a merge are removed": 8511
"compaction: the oldest job report is dropped": 2692
"coordinator: a bound of stamps does not serve": 1680
"coordinator: a late read repair is sent": 439
"coordinator: a question for stamps meets a newer epoch": 228
"coordinator: a question for stamps times out": 1041
"coordinator: a read meets a newer epoch": 255
"coordinator: a read needs a larger reservation": 3082
"coordinator: a read reply arrives after the deadline": 4
"coordinator: a read writes the newest row back": 2336
"coordinator: a refused write may have been applied": 1104
"coordinator: a slow read is hedged": 3436
"coordinator: a small read passes large ones": 976
"coordinator: a write is repeated after a burst": 207
"coordinator: a write loses to a suspect clock": 25
"coordinator: a write meets a newer epoch": 486
"coordinator: a write times out": 2080
"coordinator: a write-back meets a newer epoch": 55
"coordinator: an operation restarts in a newer epoch": 3155
"coordinator: further series of stamps are reserved": "One process must believe a forward step of its clock, stamp a write, and then believe the step back. None of 2,500 seeds did."
"coordinator: writes share a frame": 3829
"digests: a proposal leaves out a value": 1570
"digests: a reply leaves out a value": 1727
"digests: a reply leaves out the proposer's row": 4709
"digests: an acceptor lacks a value": 1078
"disk check: a copy of the files is accepted": 10
"disk check: a new address is reported": 73
"disk check: a rolled-back disk is replaced": 16
"disk check: a witness contradicts the disk": 13
"disk check: an old copy of the data is detected": "Other checks usually detect the copy first. A campaign of 10,000 seeds hits it up to three times, or not at all."
"disk check: an unrecorded start is succeeded": 912
"disk check: storing an incarnation is retried": 6
"disk check: the group confirms the disk": 7025
"feed: a backlog delays a write": 25
"feed: a cursor has expired": 231
"feed: a full head becomes a segment": "only the head of a feed from cluster version 4 has changes, as in `sim/tests/old_disks.rs`"
"feed: a full outbox delays a write": 103
"feed: a reader relies on another's read of a head": 316
"feed: a reader waits for an unpublished change": 118
"feed: a wide round leaves a shard for later": "It needs changes in over 16 shards after 16 idle ones, as in `sim/tests/costs/feeds.rs`. None of 4,300 seeds hit it."
"feed: an append is stored as a segment": 4769
"feed: another publisher has appended first": 592
"feed: publishing fails": 1527
"feed: retention fails": 82
"feed: segments are deleted after their retention": 2060
"feed: the size limit removes segments": 575
"flush: a failed attempt is retried": 3227
"flush: a manifest edit fails": 1132
"flush: a table cannot be opened": 1293
"flush: a table cannot be written": 1934
"flush: durably deleted ranges are left out": 237
"flush: the manifest names the new tables": 9410
"forwarding: a request goes to the next proposer": 1341
"forwarding: a request is sent again": 761
"healing: a block whose reads differ is kept": 12
"healing: a lost row is rebuilt": 575
"healing: a new epoch is requested as a fence": 792
"healing: a range replacement is retried": 14
"healing: a released block ends a pass": "it is too rare: two campaigns counted 2 and 0 in 10,000 seeds"
"healing: a source fails to send a page": 15
"healing: index entries are derived again": 51
"healing: system records are rebuilt": 78
"healing: too few replicas hold a range": 17
"hints: a batch cannot be stored": 500
"hints: a hint is passed on to another replica": 1297
"hints: a node is told of writes without hints": 1298
"hints: a replay waits for clients' frames": 68
"hints: delivered hints are removed": 4372
"hints: stored hints cannot be read": "it is too rare: two campaigns counted 6 and 0 in 10,000 seeds"
"hints: there is no room for a hint": 1091
"index: a build begins": 3094
"index: a build completes": 3093
"index: a page of entries races with a write": 931
"index: a stale entry is swept": "it is too rare: two campaigns counted 3 and 0 in 10,000 seeds"
"index: the entries of a dropped index are removed": 1654
"keyspaces: a deletion is retried": 41
"keyspaces: the rows of a dropped keyspace are deleted": 3254
"manifest: CURRENT switches to a new manifest": 10000
"manifest: a failed edit stops all writes": 843
"manifest: a leftover pointer file is removed": 484
"manifest: a torn edit is ignored": 438
"manifest: an append without space is undone": 420
"manifest: an edit is retried on the reserve": 262
"metadata: a change of a setting is shed": 4
"metadata: a cluster is bootstrapped": 6028
"metadata: a forwarded request is hedged": 1245
"metadata: a member rejoins a recovered cluster": 2
"metadata: a member stops because its state diverged": "It needs a forked Raft log, and no generated scenario rolls back enough voters for that. `sim/tests/full_runs/forks.rs` does."
"metadata: a move waits for the end of an overload": 22
"metadata: a new disk joins the cluster": 708
"metadata: a new member shares the zone of its host": 48
"metadata: a placement is fetched from a peer": 366
"metadata: a replica has caught up with its backlog": 81
"metadata: a replication factor follows the nodes": 383
"metadata: a reply from a replaced disk is ignored": "A reply must be in flight while its sender's disk is replaced and readmitted. A campaign of 10,000 seeds hits it up to three times, or not at all."
"metadata: a request has an unknown outcome": 1267
"metadata: a restart loads the state from the snapshot": 51
"metadata: a restored node restarts the cluster": 712
"metadata: a retry waits for its first attempt": 139
"metadata: a snapshot is stored in pieces": 1471
"metadata: a snapshot replaces the state": 1343
"metadata: a source is abandoned": 138
"metadata: a survivor starts a new group": 721
"metadata: an abandoned source is reinstated": 16
"metadata: an epoch begins for a hand-over": 5405
"metadata: an epoch fences only some partitions": 390
"metadata: the log is discarded for a new disk id": 19
"paxos: a ballot has no version left for an expiry": "it is too rare: a value must expire between two ballots of a node whose clock is behind"
"paxos: a ballot is preempted": 3201
"paxos: a ballot reaches its deadline": 1909
"paxos: a claim for a partition fails": 3150
"paxos: a key bypasses the partition promise": 3019
"paxos: a new key is written without a read": 2921
"paxos: a node becomes the proposer of a partition": 5416
"paxos: a partition promise is due for renewal": 4413
"paxos: a prepare times out and is retried": 968
"paxos: a promised ballot skips the prepare phase": 2230
"paxos: a proposal builds on the own replica's row": 5366
"paxos: a proposal is below the GC watermark": 47
"paxos: a proposer meets a newer epoch": 2713
"paxos: a read asks silent acceptors again": 923
"paxos: a read finds a row that is not chosen": 3590
"paxos: a read finds an expired row": 1646
"paxos: a repeated request voids its earlier attempts": 852
"paxos: a request finds its receipt": 2546
"paxos: a request id is no longer valid": 674
"paxos: a request is answered by another's batch": 2989
"paxos: a request times out in the queue": 1350
"paxos: a retry finds its earlier write applied": 215
"paxos: a vote cannot be stored": 1223
"paxos: a vote races with another write": 3654
"paxos: a write is numbered again for ballots ahead of the clock": 15
"paxos: an accept is sent again": 991
"paxos: an accept promises the next ballot": 2710
"paxos: an acceptor promises a ballot": 4134
"paxos: an acceptor promises a partition": 5426
"paxos: an acceptor refuses a partition promise": 1998
"paxos: an acceptor refuses a prepare": 1969
"paxos: an acceptor refuses an accept": 3271
"paxos: an acceptor sees a duplicate accept": 580
"paxos: an obsolete promise is removed": 3995
"paxos: another node has claimed the partition": 1143
"paxos: every acceptor refuses a proposal": 866
"paxos: idle proposal queues are evicted": 1356
"paxos: later writes hide an outcome": 3
"paxos: repair stores a row below a partition promise": 1436
"paxos: the last proposal for a key is on no majority": 860
"paxos: too many acceptors refuse": 1594
"paxos: two attempts of a request wait for one ballot": 570
"placement: a node enters an epoch": 7222
"placement: storing an epoch is retried": 142
"placement: the stored record is deleted": 712
"pool: a request fails over": 1606
"pool: a write in doubt is sent again": 55
"pool: a write is sent again with an idempotency key": 370
"raft: a candidate becomes the leader": 7222
"raft: a candidate loses an election": 183
"raft: a candidate starts a term": 7222
"raft: a follower adopts a newer term": 5026
"raft: a follower installs a snapshot": 1343
"raft: a follower rejects an append": 4073
"raft: a follower stores part of a snapshot": 441
"raft: a follower truncates conflicting entries": 134
"raft: a joint membership is left": 1230
"raft: a leader backs up after a conflict": 4024
"raft: a leader is no longer a voter": 82
"raft: a leader loses its quorum": 566
"raft: a leader steps down": 870
"raft: a membership change begins": 1337
"raft: a node starts a pre-vote": 7222
"raft: a stale leader is told of a newer term": 160
"raft: a successor has a shorter log": "it is too rare: it needs a lossy leader under load, as in fixed/a-deposed-leader-has-a-lagging-successor"
"raft: a vote is granted": 4515
"raft: leadership is handed over": 190
"raft: the log is compacted": 1385
"raft: the window of appends is full": 679
"reclaim: a flush finds no space": 56
"reclaim: a fully deleted table is dropped": 1546
"reclaim: a table cannot be replaced": 269
"reclaim: a table is rewritten without deleted rows": 3277
"reclaim: deletions rely on the WAL alone": 303
"reclaim: quarantined blocks are removed": 522
"recovery: a full disk is cleared of leftovers": 598
"recovery: an orphaned file is removed": 7138
"recovery: an uncopied segment forces a flush": 39
"recovery: the disk is still full": 182
"release: a new epoch interrupts a hand-over": 154
"release: a partition is deleted": 752
"release: rows are offered to the new replicas": 106
"repair: a comparison meets a newer epoch": 608
"repair: a partition is empty on all replicas": 5373
"repair: a pass closes a GC watermark": 5289
"repair: a replica is left out of a comparison": 1011
"repair: a replica misses a watermark step": 284
"repair: a replica shortens a page": 964
"repair: replicas differ after the last round": 2
"repair: rows are sent to a replica that lacks them": 2433
"repair: the local page cannot be read": 501
"replica: a GC watermark is raised durably": 5351
"replica: a page of rows races with a write": 1529
"replica: a purged row is not taken back": 24
"replica: a put cannot be stored": 1771
"replica: a put races with another write": 1185
"replica: a put waits for another of its key": 4614
"replica: a removal races with a write": 58
"replica: a request arrives during a rebuild": 670
"replica: a request outlasts an epoch of another keyspace": 759
"replica: a stalled disk refuses further rows": "it is too rare: it needs large values on a stalled disk, as in fixed/memory-behind-a-stalled-disk"
"replica: a write arrives for a purged key": 33
"replica: a write is below the GC watermark": "it is too rare: two campaigns counted 2 and 1 in 10,000 seeds"
"replica: a write is too far ahead of the clock": 181
"replica: a write waits for the ceiling of another": 523
"replica: an epoch could not be stored": 139
"replica: an unconfirmed disk refuses a request": 106
"replica: another disk is registered for the node": 14
"replica: storing an epoch times out": 12
"request: AwaitTransaction": 1957
"request: BackupHold": 1968
"request: BuildStatus": 4809
"request: Cells": 5034
"request: Change": 5326
"request: ClusterBackup": 2691
"request: Delete": 8615
"request: ExchangeMarks": 4868
"request: Get": 9864
"request: GetBatch": 5136
"request: Hot": 7211
"request: IndexStatus": 5013
"request: Maintenance": 4771
"request: Metadata": 6737
"request: MigrationReport": 4838
"request: NodeBackup": 6177
"request: NodeStatus": 7216
"request: Put": 9997
"request: PutBatch": 5077
"request: ReadFeed": 4883
"request: ReadPage": 5420
"request: Register": 5464
"request: Repair": 9888
"request: Scan": 5642
"request: SystemTable": 7214
"request: Transact": 5165
"request: WriteBatch": 5092
"restore: a newer value is kept": 223
"restore: a request fails for good": 17
"restore: a request is retried": 826
"restore: the keyspace is created": 1180
"scan: a failed read of a row is retried": 756
"scan: a page comes from a newer epoch": 563
"scan: a page of dead rows is skipped": 2211
"scan: a partition's next key is remembered": 1931
"scan: a replica extends its digest of skipped rows": 154
"scan: rows that differ are read again": 3851
"scan: skipped tombstones have changed": 92
"scan: tombstones are skipped by their digest": 164
"scan: too many replicas refuse": 1265
"siblings: a lost update is sent again": 200
"siblings: a row replaces a lost reply": 100
"slow nodes: a node is found to be slow": 2260
"slow nodes: a node returns from an outage": 1086
"slow nodes: a slow leader is deposed": 25
"slow nodes: a slow leader resigns": 66
"space: a full disk has room again": 2824
"space: a write waits for the reserve": 18
"space: the reserve cannot be filled": 109
"space: the reserve is given up": 2996
"startup: the data directory is a copy of files": 10
"streaming: a completed catch-up is reported": 43
"streaming: a completed fill is reported": 1159
"streaming: a new epoch interrupts a transfer": 1448
"streaming: a page cannot be stored": 13
"streaming: a page times out": 72
"streaming: a report is retried": 13
"streaming: a row that the source purged is removed": 11
"streaming: a source refuses a page": 168
"streaming: a source refuses its inventory": 156
"streaming: a source's GC watermark is adopted": 1194
"streaming: an inventory continues on another page": 380
"streaming: an inventory page ends at its limit": 1436
"streaming: finished progress is deleted": 1447
"streaming: purged siblings are dropped": 9
"swim: a node declared down renews its identity": 1334
"swim: the set of down nodes changes": 1133
"table: a corrupt block is quarantined": 1227
"table: a file is closed at the open-file limit": 3983
"table: a proposer evaluates a change": 312
"table: a quarantined block is released": 19
"table: an open is retried with fewer files": 826
"table: one replica answers a read": 207
"table: one replica answers a scan": 211
"table: readers share the read of a block": 7699
"table: the name of a dropped one is released": 16
"transaction: a concurrent repeat has committed first": 1026
"transaction: a pending record is aborted": 1199
"transaction: a read meets an intent": 1735
"transaction: a read of several keys takes intents": 198
"transaction: a repeat gets the first reply": 1115
"transaction: a worker finishes a committed one": 1040
"transaction: a write meets an intent": 2204
"transaction: an aborted one is attempted again": 1336
"transaction: an item cancels it": 2588
"transaction: an older request aborts a younger one": 1335
"transaction: its commit is in doubt": 142
"transaction: its coordinator cannot clean up": 938
"transaction: its coordinator is silent": 753
"unique: a duplicate blocks the build": 566
"unique: a free claim is deleted": 981
"unique: a write is refused": 952
"wal: a background rotation fails": 782
"wal: a damaged copy is removed": "it is too rare: two campaigns counted 2 and 1 in 10,000 seeds"
"wal: a damaged copy is written again": "It needs damage to one file that exists only during an interrupted recovery. `engine/tests/storage/torn.rs` does that."
"wal: a directory sync fails between removals": 166
"wal: a leftover copy replaces its segment": 956
"wal: a leftover temporary file is removed": 1246
"wal: a new segment finds no space": 580
"wal: a provisional segment is set aside": 221
"wal: a provisional segment joins the log": 560
"wal: a segment cannot be removed": 292
"wal: a segment ends in preallocated space": 5805
"wal: a segment is synced in the background": 3933
"wal: a segment with a torn header is set aside": 548
"wal: a torn tail is truncated": 1246
"wal: an append starts a new segment": 6665
"wal: an append without space is undone": 2809
"wal: an obsolete segment is removed": 9409
"wal: no space is left to copy the last segment": 195
"wal: preallocated space is truncated": 5685
"wal: recovery finds a corrupt segment": 84
"wal: the last segment is replaced by its copy": 7141
"wal: two reads of a segment differ": "A misdirected read must strike the recovery of a segment that also has a torn tail. A campaign of 10,000 seeds hits it up to five times, or not at all."
"witness: an election waits for a member's marks": 71
"witness: peers vouch for a restarted disk": 4859
