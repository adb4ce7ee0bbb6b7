title: readers see a write before it is logged
origin: >-
  etcd 13766 in spirit: what is visible and what is durable are two states; this design: publish comes after the sync,
  never before
mechanism: >-
  A commit group is inserted into the memtable and published before it is appended and synced. A reader sees a value
  that a power loss rolls back, and a later reader sees the older value.
check: linearizable; monotonic reads; reads after a failed append
campaign: storm run over the library
edits:
  - item: Committer::commit
    replace: |-
      match self.append
    with: |-
      for (request, admission) in group.iter().zip(&admissions) {
          let Admission::Admitted(first_sequence) = admission else { continue };
          for (index, operation) in request.batch.operations().enumerate() {
              let sequence = first_sequence.plus(index as u64);
              insert(&self.memtable, sequence, &operation);
              core.published.store(sequence.0, Ordering::Release);
          }
      }
      match self.append
  - item: Committer::publish
    replace: |-
      user_bytes += insert(&self.memtable, published, &operation);
    with: |-
      user_bytes += operation.key().len() as u64;
