title: a write that may be there is called refused
origin: >-
  Scylla 7258: a write that failed with an error appeared later
mechanism: >-
  A group whose append or sync failed is answered with the error for writes that were never tried, which says
  that they certainly did not happen. They may be on the disk, and come back at the next opening.
check: what was refused is never there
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
