title: an indeterminate write is reported as rejected
origin: >-
  Scylla 7258: a write that failed with an error appeared later
mechanism: >-
  A group whose append or sync failed gets the error for writes that were never attempted, which guarantees that they
  were not applied. They may be on disk and reappear at the next open.
check: a rejected write never appears
campaign: storm crashes
edits:
  - item: fail
    replace: |-
      for (request, admission) in group.into_iter().zip(admissions) {
          let cause = Arc::clone(cause);
          let answer = match admission {
              Admission::Admitted(_) if !request.batch.is_empty() => Error::CommitFailed { cause },
              _ => Error::Poisoned { cause },
          };
          let _ = request.reply.send(Err(answer));
      }
    with: |-
      assert_eq!(group.len(), admissions.len(), "everybody is answered");
      for request in group {
          let _ = request.reply.send(Err(Error::Poisoned { cause: Arc::clone(cause) }));
      }
