//! One client of a system, through that system's usual Rust library.
//!
//! Clients are spread over the members of Stormglass and etcd. MongoDB's driver sends everything to the primary.

use std::collections::BTreeMap;
use std::time::Duration;

use cluster::client::{Client, Item, Transaction};
use cluster::coordinator::Level;
use cluster::metadata::{Answer, Command, Request};
use cluster::world::ClientId;
use cluster::world::real::{RealClusterWorld, TcpNetwork, TcpSettings};
use engine::world::World;
use engine::world::real::RealWorld;
use etcd_client::{Txn, TxnOp};
use http_body_util::BodyExt;
use hyper::client::conn::http1::{self, SendRequest};
use mongodb::Collection;
use mongodb::bson::{Document, doc};
use mongodb::error::TRANSIENT_TRANSACTION_ERROR;
use redis::AsyncCommands;
use redis::aio::MultiplexedConnection;
use tokio::net::TcpStream;

use crate::Failure;
use crate::loads::{Load, System};
use crate::servers::Servers;

/// The name of the linearizable keyspace.
pub(crate) const LINEARIZABLE: &str = "linearizable";

/// The name of one with a change feed.
pub(crate) const WITH_FEED: &str = "with-feed";

const TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) enum Session {
    /// With its keyspace.
    Keys(Box<Client<RealClusterWorld>>, &'static str),
    Settings(Box<Client<RealClusterWorld>>),
    /// With the node's address.
    Http(SendRequest<String>, String),
    Etcd(Box<etcd_client::KvClient>),
    Mongo(Collection<Document>),
    Valkey(MultiplexedConnection),
}

impl Session {
    pub(crate) async fn open(servers: &Servers, load: Load, client: u64) -> Result<Self, Failure> {
        let member = client as usize % servers.addresses.len();
        let address = &servers.addresses[member];
        Ok(match (servers.system, load) {
            (System::Etcd, _) => Self::Etcd(Box::new(etcd_client::Client::connect([address], None).await?.kv_client())),
            (System::Valkey, _) => Self::Valkey(
                redis::Client::open(format!("redis://{address}"))?.get_multiplexed_async_connection().await?,
            ),
            (System::Mongo, _) => Self::Mongo(servers.mongo().await?.database("peers").collection("keys")),
            (_, Load::HttpPut) => {
                Self::Http(connect_http(&servers.others[member]).await?, servers.others[member].clone())
            }
            (_, Load::Put | Load::Get) => Self::Settings(Box::new(connect(address).await?)),
            _ => {
                let keyspace = match load {
                    Load::HotKey | Load::LinearizablePut | Load::Transaction => LINEARIZABLE,
                    Load::FeedPut | Load::FeedTransaction => WITH_FEED,
                    _ => "",
                };
                Self::Keys(Box::new(connect(address).await?.in_keyspace(keyspace)), keyspace)
            }
        })
    }

    pub(crate) async fn put(&mut self, key: &str, value: &str) -> Result<(), Failure> {
        match self {
            Self::Keys(client, _) => {
                client.put(key.to_string().into(), value.to_string().into(), Level::Quorum, TIMEOUT).await.result?;
            }
            Self::Settings(client) => {
                let set = Command::Set { name: key.to_string(), value: Some(value.to_string()), expected: None };
                client.metadata(&Request::Change(set), TIMEOUT).await?;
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
            Self::Mongo(keys) => {
                drop(keys.replace_one(doc! { "_id": key }, doc! { "value": value }).upsert(true).await?)
            }
            Self::Valkey(connection) => connection.set::<_, _, ()>(key, value).await?,
        }
        Ok(())
    }

    /// Writes two keys in one transaction.
    pub(crate) async fn put_both(&mut self, keys: [&str; 2], value: &str) -> Result<(), Failure> {
        match self {
            Self::Keys(client, keyspace) => {
                let items = keys.map(|key| Item::put(*keyspace, key.to_string(), value.to_string()));
                client.transact(&Transaction::new(items), TIMEOUT).await?.committed()?;
            }
            Self::Etcd(client) => {
                drop(client.txn(Txn::new().and_then(keys.map(|key| TxnOp::put(key, value, None)))).await?)
            }
            Self::Mongo(collection) => {
                let mut session = collection.client().start_session().await?;
                loop {
                    session.start_transaction().await?;
                    let mut written = Ok(());
                    for key in keys {
                        let put = collection.replace_one(doc! { "_id": key }, doc! { "value": value }).upsert(true);
                        if written.is_ok() {
                            written = put.session(&mut session).await.map(drop);
                        }
                    }
                    match written {
                        Ok(()) => break session.commit_transaction().await?,
                        // It has met another transaction.
                        Err(error) if error.contains_label(TRANSIENT_TRANSACTION_ERROR) => {
                            session.abort_transaction().await?
                        }
                        Err(error) => return Err(error.into()),
                    }
                }
            }
            _ => unreachable!("no other system runs transactions"),
        }
        Ok(())
    }

    /// Reads a key, which must have a value.
    pub(crate) async fn get(&mut self, key: &str) -> Result<(), Failure> {
        let is_found = match self {
            Self::Keys(client, _) => {
                client.get(key.to_string().into(), Level::Quorum, TIMEOUT).await.result?.value.is_some()
            }
            Self::Settings(client) => {
                let request = Request::Read { prefix: format!("setting/{key}"), after: String::new(), stale: false };
                matches!(client.metadata(&request, TIMEOUT).await?, Answer::Documents { documents, .. } if !documents.is_empty())
            }
            Self::Http(..) => unreachable!("no load reads over HTTP"),
            Self::Etcd(client) => !client.get(key, None).await?.kvs().is_empty(),
            Self::Mongo(keys) => keys.find_one(doc! { "_id": key }).await?.is_some(),
            Self::Valkey(connection) => connection.get::<_, Option<Vec<u8>>>(key).await?.is_some(),
        };
        if is_found { Ok(()) } else { Err(format!("{key} has no value").into()) }
    }
}

async fn connect(address: &str) -> Result<Client<RealClusterWorld>, Failure> {
    let world = RealWorld::new();
    let identity = ClientId(world.rng("client").next_u64());
    let network = TcpNetwork::client(identity, BTreeMap::new(), TcpSettings::new(0, world.rng("reconnect")));
    let node = network.dial(address).await.map_err(|error| format!("{address}: {error}"))?;
    Ok(Client::new(RealClusterWorld::new(world, network), node))
}

pub(crate) async fn connect_http(address: &str) -> Result<SendRequest<String>, Failure> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let (sender, connection) = http1::handshake(hyper_util::rt::TokioIo::new(stream)).await?;
    drop(tokio::spawn(connection));
    Ok(sender)
}
