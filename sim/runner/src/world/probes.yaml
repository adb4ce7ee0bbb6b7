# Every probe of the engine and the node, with how many of 10,000 generated seeds hit it. The search aims faults at the rare ones.
# Those of transactions, feeds and unique indexes are counted in the seeds that have the `transactions` model.
# A probe that a campaign cannot be expected to hit has the reason instead. To measure again:
#
#   storm fuzz swarm --seeds 1..5000 --out out/probes
#   storm report campaign out/probes --update-probes sim/runner/src/world/probes.yaml
"admission: a request is refused": 467
"admission: a request waits": 1534
"admission: a request waits for the confirmation of the disk": 88
"agenda: a row is proposed again for its feed": 2333
"agenda: the entry of a removed row is deleted": "it is too rare: none of 1,659 seeds with transactions hit it"
"backfill: another pass begins": 1250
"backfill: documents are converted": 1076
"backup: a hold is released": 3700
"backup: a hold lapses": 1183
"backup: restored metadata is marked": 387
"backup: the internal keyspaces are held": 3750
"backup: the manifest is stored": 609
"backup: the metadata is copied": 609
"backup: the tables of a checkpoint are held": 2436
"cells: a new epoch interrupts reclaiming": 31
"cells: a page is cut at its limit": 83
"cells: dropped cells are removed": 1384
"command: AcceptLoss": 189
"command: AddNode": 130
"command: AddNodeInZone": 24
"command: AddReplacement": 8
"command: AlterFamilies": 299
"command: AlterKeyspace": 500
"command: ArchiveTable": 38
"command: Balance": 1156
"command: CaughtUp": 151
"command: Compare": 1819
"command: CreateIndex": 1311
"command: CreateKeyspace": 3629
"command: CreateKeyspaceOfKind": 3852
"command: CreateKeyspaceOfModel": "Every data model of this build has a kind of its own, so no keyspace is created by the name of a model."
"command: DefineTable": "only the seeds from 2000000000000000 on have tables"
"command: DiskFilled": 456
"command: DiskRolledBack": 6
"command: DiskStarted": 6761
"command: DrainNode": 710
"command: DropIndex": 860
"command: DropKeyspace": 601
"command: EnableTransactions": 9808
"command: FinishBuild": 8271
"command: GiveUpMoving": 101
"command: KnowDisk": 160
"command: LimitFeed": 1000
"command: MakeUnique": 5612
"command: Migrate": 1266
"command: MoveNode": 153
"command: MovePartitions": 815
"command: OpenGate": 408
"command: PartitionsFilled": 868
"command: Place": 455
"command: Reinstate": 6
"command: ReleaseName": 99
"command: RemoveNode": 105
"command: ReplaceDisk": 462
"command: ReportLoss": "only `scrub --accept-loss` sends it, which no generated operator runs"
"command: Resize": 72
"command: RestoreSchemaVersion": 16
"command: ResumeNode": 633
"command: Rules": 1432
"command: Set": 651
"command: SetFeed": 6504
"command: SetPrincipal": 48
"command: SetReplication": 93
"command: SetSchema": 1012
"command: SetZone": 24
"command: Shrink": 21
"command: Truncate": 244
"command: Weigh": 398
"commit: a full disk refuses puts": 2250
"commit: a group finds no space for its append": 366
"commit: a group is refused before its append": 3594
"commit: a group is retried on the reserve": 1967
"commit: a lone write finds no space, and is queued": 244
"commit: a memtable is frozen": 8323
"commit: a memtable switch fails": 1092
"commit: a memtable switch is retried on the reserve": 166
"commit: a precondition cannot be read": 138
"commit: a precondition fails": 8434
"commit: an append or its sync fails": 2407
"commit: the final seal finds no space": 45
"commit: too many memtables await a flush": 1536
"compaction: a job fails": 1530
"compaction: a job makes way for a commit": "it is too rare: 2 of 409 seeds with machines hit it"
"compaction: a manifest edit fails": 343
"compaction: a merge cannot write its tables": 1178
"compaction: an output cannot be opened": 252
"compaction: reads have level 0 compacted early": 1905
"compaction: tables are dropped without a merge": 102
"compaction: tables move to another level": 876
"compaction: the inputs of a failed job are set aside": 1294
"compaction: the inputs of a merge are removed": 6536
"compaction: the oldest job report is dropped": 1587
"coordinator: a late read repair is sent": 911
"coordinator: a read meets a newer epoch": 313
"coordinator: a read needs a larger reservation": 2734
"coordinator: a read reply arrives after the deadline": 11
"coordinator: a read writes the newest row back": 2873
"coordinator: a refused write may have been applied": 1266
"coordinator: a slow read is hedged": 3202
"coordinator: a small read passes large ones": 1148
"coordinator: a write is repeated after a burst": 211
"coordinator: a write loses to a suspect clock": 60
"coordinator: a write meets a newer epoch": 571
"coordinator: a write times out": 3523
"coordinator: a write-back meets a newer epoch": 79
"coordinator: an operation restarts in a newer epoch": 1918
"coordinator: writes share a frame": 2077
"digests: a proposal leaves out a value": 1512
"digests: a reply leaves out a value": 1704
"digests: a reply leaves out the proposer's row": 3000
"digests: an acceptor lacks a value": 1004
"disk check: a new address is reported": 153
"disk check: a rolled-back disk is replaced": 54
"disk check: a witness contradicts the disk": 45
"disk check: an old copy of the data is detected": "Other checks usually detect the copy first. A campaign of 10,000 seeds hits it up to three times, or not at all."
"disk check: an unrecorded start is succeeded": 1658
"disk check: storing an incarnation is retried": 15
"disk check: the group confirms the disk": 6761
"feed: a backlog delays a write": 12
"feed: a cursor has expired": 1568
"feed: a full head becomes a segment": 2617
"feed: a full outbox delays a write": 163
"feed: a reader relies on another's read of a head": 300
"feed: a reader waits for an unpublished change": 1000
"feed: a wide round leaves a shard for later": "It needs changes in over 16 shards after 16 idle ones, as in `sim/tests/costs/feeds.rs`. None of 4,300 seeds hit it."
"feed: an append is stored as a segment": 1664
"feed: another publisher has appended first": 1061
"feed: publishing fails": 4666
"feed: retention fails": 100
"feed: segments are deleted after their retention": 1309
"feed: the size limit removes segments": 1000
"flush: a failed attempt is retried": 2413
"flush: a manifest edit fails": 1054
"flush: a table cannot be opened": 1179
"flush: a table cannot be written": 1214
"flush: durably deleted ranges are left out": 109
"flush: the manifest names the new tables": 8317
"forwarding: a failed request is proposed locally": 121
"forwarding: a request goes to the next proposer": 940
"forwarding: a request is sent again": 568
"forwarding: the proposer does not answer": 157
"healing: a block whose reads differ is kept": 27
"healing: a lost row is rebuilt": 147
"healing: a new epoch is requested as a fence": 146
"healing: a range replacement is retried": 34
"healing: a released block ends a pass": 2
"healing: a source fails to send a page": 28
"healing: index entries are derived again": 69
"healing: system records are rebuilt": 133
"healing: too few replicas hold a range": 19
"hints: a batch cannot be stored": 902
"hints: a hint is passed on to another replica": 834
"hints: a node is told of writes without hints": 1507
"hints: a replay waits for clients' frames": 31
"hints: delivered hints are removed": 4700
"hints: stored hints cannot be read": 6
"hints: there is no room for a hint": 1202
"index: a build begins": 1311
"index: a build completes": 1311
"index: a page of entries races with a write": 733
"index: a stale entry is swept": 3
"index: the entries of a dropped index are removed": 861
"keyspaces: a deletion is retried": 22
"keyspaces: the rows of a dropped keyspace are deleted": 761
"manifest: CURRENT switches to a new manifest": 10000
"manifest: a failed edit stops all writes": 761
"manifest: a leftover pointer file is removed": 478
"manifest: a torn edit is ignored": 461
"manifest: an append without space is undone": 275
"manifest: an edit is retried on the reserve": 176
"metadata: a change of a setting is shed": 11
"metadata: a cluster is bootstrapped": 6761
"metadata: a member rejoins a recovered cluster": 12
"metadata: a member stops because its state diverged": "It needs a forked Raft log, and no generated scenario rolls back enough voters for that. `sim/tests/full_runs/forks.rs` does."
"metadata: a move waits for the end of an overload": "it is too rare: it needs a join during a spike on slow disks, as in fixed/a-node-joins-during-a-spike"
"metadata: a new disk joins the cluster": 613
"metadata: a placement is fetched from a peer": 622
"metadata: a replica has caught up with its backlog": 151
"metadata: a reply from a replaced disk is ignored": "A reply must be in flight while its sender's disk is replaced and readmitted. A campaign of 10,000 seeds hits it up to three times, or not at all."
"metadata: a request has an unknown outcome": 1703
"metadata: a restart loads the state from the snapshot": 105
"metadata: a restored node restarts the cluster": 387
"metadata: a snapshot is stored in pieces": 1760
"metadata: a snapshot replaces the state": 1109
"metadata: a source is abandoned": 191
"metadata: a survivor starts a new group": 423
"metadata: an abandoned source is reinstated": 21
"metadata: an epoch begins for a hand-over": 1751
"metadata: an epoch fences only some partitions": 407
"metadata: the log is discarded for a new disk id": 54
"paxos: a ballot is preempted": 1821
"paxos: a ballot reaches its deadline": 2294
"paxos: a claim for a partition fails": 2257
"paxos: a key bypasses the partition promise": 1337
"paxos: a new key is written without a read": 7000
"paxos: a node becomes the proposer of a partition": 3066
"paxos: a partition promise is due for renewal": 2572
"paxos: a prepare times out and is retried": 1913
"paxos: a promised ballot skips the prepare phase": 1651
"paxos: a proposal builds on the own replica's row": 2553
"paxos: a proposal is below the GC watermark": 66
"paxos: a proposer meets a newer epoch": 1314
"paxos: a read asks silent acceptors again": 1073
"paxos: a read finds a row that is not chosen": 2601
"paxos: a read finds an expired row": 519
"paxos: a repeated request voids its earlier attempts": 703
"paxos: a request finds its receipt": 1635
"paxos: a request id is no longer valid": 616
"paxos: a request is answered by another's batch": 1861
"paxos: a request times out in the queue": 1572
"paxos: a retry finds its earlier write applied": 375
"paxos: a vote cannot be stored": 913
"paxos: a vote races with another write": 2494
"paxos: a write is numbered again for ballots ahead of the clock": 27
"paxos: an accept is sent again": 1498
"paxos: an accept promises the next ballot": 1921
"paxos: an acceptor promises a ballot": 2845
"paxos: an acceptor promises a partition": 3077
"paxos: an acceptor refuses a partition promise": 1524
"paxos: an acceptor refuses a prepare": 1950
"paxos: an acceptor refuses an accept": 2140
"paxos: an acceptor sees a duplicate accept": 802
"paxos: an obsolete promise is removed": 2448
"paxos: another node has claimed the partition": 439
"paxos: every acceptor refuses a proposal": 151
"paxos: idle proposal queues are evicted": 723
"paxos: later writes hide an outcome": 14
"paxos: repair stores a row below a partition promise": 1194
"paxos: the last proposal for a key is on no majority": 172
"paxos: too many acceptors refuse": 883
"paxos: two attempts of a request wait for one ballot": 513
"placement: a node enters an epoch": 6761
"placement: storing an epoch is retried": 195
"placement: the stored record is deleted": 387
"pool: a request fails over": 90
"pool: a write in doubt is sent again": 507
"pool: a write is sent again with an idempotency key": 3225
"raft: a candidate becomes the leader": 6761
"raft: a candidate loses an election": 253
"raft: a candidate starts a term": 6761
"raft: a follower adopts a newer term": 6221
"raft: a follower installs a snapshot": 1109
"raft: a follower rejects an append": 4996
"raft: a follower stores part of a snapshot": 391
"raft: a follower truncates conflicting entries": 179
"raft: a joint membership is left": 1117
"raft: a leader backs up after a conflict": 4932
"raft: a leader is no longer a voter": 147
"raft: a leader loses its quorum": 188
"raft: a leader steps down": 781
"raft: a membership change begins": 1198
"raft: a node starts a pre-vote": 6761
"raft: a stale leader is told of a newer term": 292
"raft: a successor has a shorter log": "it is too rare: it needs a lossy leader under load, as in fixed/a-deposed-leader-has-a-lagging-successor"
"raft: a vote is granted": 5690
"raft: leadership is handed over": 298
"raft: the log is compacted": 1329
"raft: the window of appends is full": 1109
"reclaim: a flush finds no space": 35
"reclaim: a fully deleted table is dropped": 953
"reclaim: a table cannot be replaced": 179
"reclaim: a table is rewritten without deleted rows": 1672
"reclaim: deletions rely on the WAL alone": 157
"reclaim: quarantined blocks are removed": 50
"recovery: a full disk is cleared of leftovers": 583
"recovery: an orphaned file is removed": 7572
"recovery: an uncopied segment forces a flush": 56
"recovery: the disk is still full": 162
"release: a new epoch interrupts a hand-over": 105
"release: a partition is deleted": 758
"release: rows are offered to the new replicas": 194
"repair: a comparison meets a newer epoch": 839
"repair: a partition is empty on all replicas": 5200
"repair: a pass closes a GC watermark": 4789
"repair: a replica is left out of a comparison": 790
"repair: a replica misses a watermark step": 211
"repair: a replica shortens a page": 1133
"repair: replicas differ after the last round": 11
"repair: rows are sent to a replica that lacks them": 2880
"repair: the local page cannot be read": 270
"replica: a GC watermark is raised durably": 4915
"replica: a page of rows races with a write": 2060
"replica: a purged row is not taken back": 9
"replica: a put cannot be stored": 1789
"replica: a put races with another write": 5469
"replica: a put waits for another of its key": 4750
"replica: a removal races with a write": 51
"replica: a request arrives during a rebuild": 571
"replica: a stalled disk refuses further rows": "it is too rare: it needs large values on a stalled disk, as in fixed/memory-behind-a-stalled-disk"
"replica: a write arrives for a purged key": 72
"replica: a write is below the GC watermark": 2
"replica: a write is too far ahead of the clock": 234
"replica: an epoch could not be stored": 185
"replica: an unconfirmed disk refuses a request": 172
"replica: another disk is registered for the node": 28
"replica: storing an epoch times out": 12
"replica: the newest write is ahead of the clock": "One process must believe a forward step of its clock, store a write, believe the step back, and then coordinate a write of cells. No campaign has drawn all four."
"request: AwaitTransaction": 8885
"request: BackupHold": 2164
"request: BuildStatus": 6637
"request: Cells": 1706
"request: Change": 2198
"request: ClusterBackup": 625
"request: Delete": 7507
"request: ExchangeMarks": 5909
"request: Get": 8941
"request: GetBatch": 823
"request: Hot": 4823
"request: IndexStatus": 469
"request: Maintenance": 2821
"request: Metadata": 3054
"request: MigrationReport": 272
"request: NodeBackup": 648
"request: NodeStatus": 4829
"request: Put": 9996
"request: PutBatch": 812
"request: ReadFeed": 6504
"request: ReadPage": 1089
"request: Register": 3090
"request: Repair": 9704
"request: Scan": 2125
"request: SystemTable": 4831
"request: Transact": 10000
"request: WriteBatch": 831
"restore: a newer value is kept": 80
"restore: a request fails for good": 14
"restore: a request is retried": 130
"restore: the keyspace is created": 137
"scan: a failed read of a row is retried": 857
"scan: a page comes from a newer epoch": 237
"scan: a page of dead rows is skipped": 1109
"scan: a partition's next key is remembered": 2152
"scan: a replica extends its digest of skipped rows": 186
"scan: rows that differ are read again": 2173
"scan: skipped tombstones have changed": 62
"scan: tombstones are skipped by their digest": 171
"scan: too many replicas refuse": 686
"slow nodes: a node is found to be slow": 2334
"slow nodes: a node returns from an outage": 1000
"slow nodes: a slow leader is deposed": 10
"slow nodes: a slow leader resigns": 67
"space: a full disk has room again": 2015
"space: a write waits for the reserve": 32
"space: the reserve cannot be filled": 51
"space: the reserve is given up": 2150
"streaming: a completed catch-up is reported": 95
"streaming: a completed fill is reported": 979
"streaming: a new epoch interrupts a transfer": 1234
"streaming: a page cannot be stored": 28
"streaming: a page times out": 127
"streaming: a report is retried": 37
"streaming: a row that the source purged is removed": 18
"streaming: a source refuses a page": 207
"streaming: a source refuses its inventory": 214
"streaming: a source's GC watermark is adopted": 1120
"streaming: an inventory continues on another page": 304
"streaming: an inventory page ends at its limit": 304
"streaming: finished progress is deleted": 1233
"streaming: purged siblings are dropped": 15
"swim: a node declared down renews its identity": 674
"swim: the set of down nodes changes": 276
"table: a corrupt block is quarantined": 285
"table: a file is closed at the open-file limit": 3172
"table: a proposer evaluates a change": "only the seeds from 2000000000000000 on have tables"
"table: a quarantined block is released": 35
"table: an open is retried with fewer files": 712
"table: one replica answers a read": "only the seeds from 2000000000000000 on have tables"
"table: one replica answers a scan": "only the seeds from 2000000000000000 on have tables"
"table: the name of a dropped one is released": "only the seeds from 2000000000000000 on have tables"
"transaction: a concurrent repeat has committed first": 3804
"transaction: a pending record is aborted": 7764
"transaction: a read meets an intent": 8686
"transaction: a read of several keys takes intents": 2032
"transaction: a repeat gets the first reply": 5251
"transaction: a worker finishes a committed one": 5642
"transaction: a write meets an intent": 8922
"transaction: an aborted one is attempted again": 5287
"transaction: an item cancels it": 8596
"transaction: an older request aborts a younger one": 5884
"transaction: its commit is in doubt": 2454
"transaction: its coordinator cannot clean up": 7403
"transaction: its coordinator is silent": 2797
"unique: a duplicate blocks the build": 441
"unique: a free claim is deleted": 3231
"unique: a write is refused": 5130
"wal: a background rotation fails": 974
"wal: a damaged copy is removed": 2
"wal: a damaged copy is written again": "It needs damage to one file that exists only during an interrupted recovery. `engine/tests/storage/torn.rs` does that."
"wal: a directory sync fails between removals": 137
"wal: a leftover copy replaces its segment": 911
"wal: a leftover temporary file is removed": 1326
"wal: a new segment finds no space": 421
"wal: a provisional segment is set aside": 234
"wal: a provisional segment joins the log": 514
"wal: a segment cannot be removed": 281
"wal: a segment ends in preallocated space": 6781
"wal: a segment is synced in the background": 3363
"wal: a segment with a torn header is set aside": 536
"wal: a torn tail is truncated": 1665
"wal: an append starts a new segment": 5027
"wal: an append without space is undone": 2101
"wal: an obsolete segment is removed": 8318
"wal: no space is left to copy the last segment": 170
"wal: preallocated space is truncated": 6609
"wal: recovery finds a corrupt segment": 92
"wal: the last segment is replaced by its copy": 7572
"wal: two reads of a segment differ": "A misdirected read must strike the recovery of a segment that also has a torn tail. A campaign of 10,000 seeds hits it up to five times, or not at all."
"witness: peers vouch for a restarted disk": 5897
