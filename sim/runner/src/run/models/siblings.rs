//! Drives a keyspace with siblings. The reference is a set: a write replaces exactly the values that the read of its context returned.
//! Contexts of earlier reads stand for concurrent clients. After an unknown outcome it goes on with another key.

use std::collections::BTreeSet;

use cluster::metadata::Command;
use cluster::metadata::{Conflict, Keyspace};
use stormglass_client::{Bytes, Entry, Error};

use super::session::Session;

const KEYSPACE: &str = "model-siblings";

/// The reads whose contexts are kept.
const READS_MAX: usize = 3;

#[derive(Default)]
pub(super) struct Siblings {
    replication: usize,
    key: u64,
    values: BTreeSet<Bytes>,
    reads: Vec<Entry>,
}

impl Siblings {
    pub(super) fn new(replication: usize) -> Self {
        Self { replication, ..Self::default() }
    }

    pub(super) fn create(&self) -> Command {
        let keyspace = Keyspace { replication: self.replication, conflict: Conflict::Siblings, ..Keyspace::default() };
        Command::CreateKeyspace { name: KEYSPACE.to_string(), keyspace }
    }

    pub(super) async fn step(&mut self, session: &mut Session) {
        let is_read = self.reads.is_empty() || session.rng.chance(1, 2);
        let result = if is_read { self.read(session).await } else { self.write(session).await };
        if result.as_ref().is_err_and(Error::is_unknown) {
            *self = Self { key: self.key + 1, ..Self::new(self.replication) };
        }
        session.accept("a request for siblings", result);
    }

    async fn read(&mut self, session: &mut Session) -> Result<(), Error> {
        let entry = session.client(KEYSPACE).entry(format!("s{}", self.key)).timeout(session.timeout).await?;
        let mut found = entry.values.clone();
        found.sort_unstable();
        let result =
            if found.iter().eq(&self.values) { Ok(()) } else { Err(format!("{found:?} instead of {:?}", self.values)) };
        session.compared(format_args!("the siblings of s{}", self.key), result);
        self.reads.insert(0, entry);
        self.reads.truncate(READS_MAX);
        Ok(())
    }

    async fn write(&mut self, session: &mut Session) -> Result<(), Error> {
        let read = session.rng.pick(&self.reads).expect("a read comes first");
        let client = session.client(KEYSPACE);
        let key = format!("s{}", self.key);
        if session.rng.chance(1, 3) {
            client.delete(key).context(read.context.clone()).timeout(session.timeout).await?;
        } else {
            let value = Bytes::from(format!("{:x}", session.rng.next_u64()));
            client.put(key, &value).context(read.context.clone()).timeout(session.timeout).await?;
            self.values.insert(value);
        }
        self.values.retain(|value| !read.values.contains(value));
        Ok(())
    }
}
