title: a new disk is rebuilt from only one replica
origin: >-
  Cassandra replaces a node by streaming each range from one replica, from memory: a write that the source missed is
  then missing on two replicas
mechanism: >-
  A new disk assumes that one other replica has every acknowledged write. That replica may have missed a write that the
  lost disk had.
check: lost writes; stale reads
campaign: storm run over the library
edits:
  - item: SetTransfer::advance
    replace: |-
      self.cursors.insert(source, cursor);
    with: |-
      if cursor.is_none() {
          self.cursors.values_mut().for_each(|other| *other = None);
      }
      self.cursors.insert(source, cursor);
  - item: Round::run
    replace: |-
      tokio::join!(biased; together(streams.collect()), self.report_when_due(client), self.save_regularly());
    with: |-
      let streams: Vec<_> = streams.collect();
      let in_turn = async {
          for stream in streams {
              together(vec![stream]).await;
          }
      };
      tokio::join!(biased; in_turn, self.report_when_due(client), self.save_regularly());
