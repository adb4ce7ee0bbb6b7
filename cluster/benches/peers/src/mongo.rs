//! MongoDB, through its official driver, which sends everything to the primary.
//! It is compiled with `--features mongodb`.

use mongodb::bson::{Document, doc};
use mongodb::error::TRANSIENT_TRANSACTION_ERROR;
use mongodb::{Client, Collection};

use crate::error::Failed;

/// Clones share a pool, which opens a connection for each request in flight.
#[derive(Clone)]
pub(crate) struct Mongo(Collection<Document>);

impl Mongo {
    /// Makes the servers a replica set.
    pub(crate) async fn initiate(addresses: &[String]) -> Result<(), Failed> {
        let members: Vec<_> = (0..).zip(addresses).map(|(id, host)| doc! { "_id": id, "host": host }).collect();
        let first = Client::with_uri_str(format!("mongodb://{}/?directConnection=true", addresses[0])).await?;
        first.database("admin").run_command(doc! { "replSetInitiate": { "_id": "peers", "members": members } }).await?;
        Ok(())
    }

    pub(crate) async fn connect(addresses: &[String]) -> Result<Self, Failed> {
        let options = "replicaSet=peers&w=majority&journal=true&readConcernLevel=majority&maxPoolSize=1000";
        let client = Client::with_uri_str(format!("mongodb://{}/?{options}", addresses.join(","))).await?;
        Ok(Self(client.database("peers").collection("keys")))
    }

    pub(crate) async fn put(&self, key: &str, value: &str) -> Result<(), Failed> {
        self.0.replace_one(doc! { "_id": key }, doc! { "value": value }).upsert(true).await?;
        Ok(())
    }

    pub(crate) async fn has(&self, key: &str) -> Result<bool, Failed> {
        Ok(self.0.find_one(doc! { "_id": key }).await?.is_some())
    }

    pub(crate) async fn put_both(&self, keys: [&str; 2], value: &str) -> Result<(), Failed> {
        let mut session = self.0.client().start_session().await?;
        loop {
            session.start_transaction().await?;
            let mut written = Ok(());
            for key in keys {
                let put = self.0.replace_one(doc! { "_id": key }, doc! { "value": value }).upsert(true);
                if written.is_ok() {
                    written = put.session(&mut session).await.map(drop);
                }
            }
            match written {
                Ok(()) => return Ok(session.commit_transaction().await?),
                // It has met another transaction.
                Err(error) if error.contains_label(TRANSIENT_TRANSACTION_ERROR) => session.abort_transaction().await?,
                Err(error) => return Err(error.into()),
            }
        }
    }
}
