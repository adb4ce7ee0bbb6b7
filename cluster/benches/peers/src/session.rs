//! One client of a system, through that system's usual Rust library.
//!
//! As in an application, all clients share the library's connections. Stormglass sends each request to a replica of its key, and
//! clients are spread over the members of etcd.

use std::time::Duration;

use etcd_client::{KvClient, Txn, TxnOp};
use http_body_util::BodyExt;
use hyper::client::conn::http1::{self, SendRequest};
use redis::AsyncCommands;
use redis::aio::MultiplexedConnection;
use stormglass_client::{BatchPut, Client, Item, Transaction};
use stormglass_metadata::Answer;
use stormglass_metadata::{Command, Request};
use tokio::net::TcpStream;

use crate::error::Failed;
use crate::loads::{Load, System};
#[cfg(feature = "mongodb")]
use crate::mongo::Mongo;
use crate::servers::Servers;

/// The name of the linearizable keyspace.
pub(crate) const LINEARIZABLE: &str = "linearizable";

/// The name of one with a change feed.
pub(crate) const WITH_FEED: &str = "with-feed";

const TIMEOUT: Duration = Duration::from_secs(10);

/// What the clients of one system share.
pub(crate) enum Connections {
    Stormglass(Client),
    Etcd(Vec<KvClient>),
    #[cfg(feature = "mongodb")]
    Mongo(Mongo),
    Valkey(MultiplexedConnection),
}

impl Connections {
    pub(crate) async fn open(system: System, addresses: &[String]) -> Result<Self, Failed> {
        let first = addresses[0].as_str();
        Ok(match system {
            System::Cluster | System::Single => {
                Self::Stormglass(Client::builder().timeout(TIMEOUT).connect(first).await?)
            }
            System::Etcd => {
                let mut members = Vec::new();
                for address in addresses {
                    members.push(etcd_client::Client::connect([address], None).await?.kv_client());
                }
                Self::Etcd(members)
            }
            #[cfg(feature = "mongodb")]
            System::Mongo => Self::Mongo(Mongo::connect(addresses).await?),
            System::Valkey => {
                Self::Valkey(redis::Client::open(format!("redis://{first}"))?.get_multiplexed_async_connection().await?)
            }
        })
    }
}

pub(crate) enum Session {
    /// With its keyspace.
    Keys(Client, &'static str),
    Settings(Client),
    /// With the node's address.
    Http(SendRequest<String>, String),
    Etcd(Box<KvClient>),
    #[cfg(feature = "mongodb")]
    Mongo(Mongo),
    Valkey(MultiplexedConnection),
}

impl Session {
    pub(crate) async fn open(servers: &Servers, load: Load, client: u64) -> Result<Self, Failed> {
        let member = client as usize % servers.addresses.len();
        Ok(match (servers.connections().await?, load) {
            (Connections::Etcd(members), _) => Self::Etcd(Box::new(members[member].clone())),
            (Connections::Valkey(connection), _) => Self::Valkey(connection.clone()),
            #[cfg(feature = "mongodb")]
            (Connections::Mongo(mongo), _) => Self::Mongo(mongo.clone()),
            (Connections::Stormglass(_), Load::HttpPut) => {
                Self::Http(connect_http(&servers.others[member]).await?, servers.others[member].clone())
            }
            (Connections::Stormglass(client), Load::Put | Load::Get) => Self::Settings(client.clone()),
            (Connections::Stormglass(client), _) => {
                let keyspace = match load {
                    Load::HotKey | Load::LinearizablePut | Load::Transaction => LINEARIZABLE,
                    Load::FeedPut | Load::FeedTransaction => WITH_FEED,
                    _ => "",
                };
                Self::Keys(client.keyspace(keyspace), keyspace)
            }
        })
    }

    pub(crate) async fn put(&mut self, key: &str, value: &str) -> Result<(), Failed> {
        match self {
            Self::Keys(client, _) => drop(client.put(key, value).await?),
            Self::Settings(client) => {
                let set = Command::Set { name: key.to_string(), value: Some(value.to_string()), expected: None };
                client.requester().administer(Request::Change(set), TIMEOUT).await?;
            }
            Self::Http(sender, host) => {
                let request =
                    hyper::Request::put(format!("/v1/keys/{key}?keyspace={LINEARIZABLE}")).header("host", &*host);
                sender.ready().await?;
                let (head, body) = sender.send_request(request.body(value.to_string())?).await?.into_parts();
                let body = body.collect().await?.to_bytes();
                if !head.status.is_success() {
                    return Err(String::from_utf8_lossy(&body).into());
                }
            }
            Self::Etcd(client) => drop(client.put(key, value, None).await?),
            #[cfg(feature = "mongodb")]
            Self::Mongo(mongo) => mongo.put(key, value).await?,
            Self::Valkey(connection) => connection.set::<_, _, ()>(key, value).await?,
        }
        Ok(())
    }

    /// Writes keys and values in the system's fastest way.
    pub(crate) async fn put_all(&mut self, rows: Vec<(String, String)>) -> Result<(), Failed> {
        match self {
            Self::Keys(client, _) => {
                for written in
                    client.write_batch(rows.into_iter().map(|(key, value)| BatchPut::new(key, value))).await?
                {
                    written?;
                }
            }
            Self::Etcd(client) => {
                let puts: Vec<_> = rows.into_iter().map(|(key, value)| TxnOp::put(key, value, None)).collect();
                client.txn(Txn::new().and_then(puts)).await?;
            }
            Self::Valkey(connection) => connection.mset::<_, _, ()>(&rows).await?,
            _ => {
                for (key, value) in rows {
                    self.put(&key, &value).await?;
                }
            }
        }
        Ok(())
    }

    /// Writes two keys in one transaction.
    pub(crate) async fn put_both(&mut self, keys: [&str; 2], value: &str) -> Result<(), Failed> {
        match self {
            Self::Keys(client, keyspace) => {
                let items = keys.map(|key| Item::put(*keyspace, key.to_string(), value.to_string()));
                client.transact(Transaction::new(items)).await?;
            }
            Self::Etcd(client) => {
                drop(client.txn(Txn::new().and_then(keys.map(|key| TxnOp::put(key, value, None)))).await?)
            }
            #[cfg(feature = "mongodb")]
            Self::Mongo(mongo) => mongo.put_both(keys, value).await?,
            _ => unreachable!("no other system runs transactions"),
        }
        Ok(())
    }

    /// Reads a key, which must have a value.
    pub(crate) async fn get(&mut self, key: &str) -> Result<(), Failed> {
        let is_found = match self {
            Self::Keys(client, _) => client.get(key).await?.is_some(),
            Self::Settings(client) => {
                let request = Request::Read { prefix: format!("setting/{key}"), after: String::new(), stale: false };
                let answer = client.requester().administer(request, TIMEOUT).await?;
                matches!(answer, Answer::Documents { documents, .. } if !documents.is_empty())
            }
            Self::Http(..) => unreachable!("no load reads over HTTP"),
            Self::Etcd(client) => !client.get(key, None).await?.kvs().is_empty(),
            #[cfg(feature = "mongodb")]
            Self::Mongo(mongo) => mongo.has(key).await?,
            Self::Valkey(connection) => connection.get::<_, Option<Vec<u8>>>(key).await?.is_some(),
        };
        if is_found { Ok(()) } else { Err(format!("{key} has no value").into()) }
    }
}

pub(crate) async fn connect_http(address: &str) -> Result<SendRequest<String>, Failed> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let (sender, connection) = http1::handshake(hyper_util::rt::TokioIo::new(stream)).await?;
    drop(tokio::spawn(connection));
    Ok(sender)
}
