//! Sends any number of concurrent puts to one system, and tells their outcomes apart.
//! Nothing is retried.

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use http_body_util::BodyExt;
use hyper::client::conn::http1::SendRequest;
use serde_json::json;
use stormglass_client::Client;

use crate::error::Failed;
use crate::loads::System;
use crate::measure::value;
use crate::servers::Servers;
use crate::session::{LINEARIZABLE, connect_http};

const KEYS: u64 = 10_000;
const TIMEOUT: Duration = Duration::from_secs(1);

/// HTTP/1.1 has one request in flight on each connection, and the endpoint takes 512.
const CONNECTIONS_PER_NODE: usize = 500;

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Traffic {
    /// Puts at `quorum`, last write wins.
    Quorum,
    /// Puts in a linearizable keyspace.
    Linearizable,
    /// `PutItem`, with the endpoint's own timeout.
    Dynamodb,
    /// Puts on etcd.
    Etcd,
}

impl Traffic {
    pub(super) fn system(self) -> System {
        if self == Self::Etcd { System::Etcd } else { System::Cluster }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Quorum => "quorum",
            Self::Linearizable => "linearizable",
            Self::Dynamodb => "dynamodb",
            Self::Etcd => "etcd",
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Outcome {
    Served,
    Refused,
    Unknown,
    /// Every HTTP connection was busy.
    Unsent,
}

pub(super) struct Sender {
    target: Target,
    sent: AtomicU64,
}

enum Target {
    Keys(Client),
    Table(Vec<Endpoint>),
    Etcd(Vec<etcd_client::KvClient>),
}

impl Sender {
    pub(super) async fn open(servers: &Servers, traffic: Traffic) -> Result<Self, Failed> {
        let target = match traffic {
            Traffic::Quorum | Traffic::Linearizable => {
                let client = Client::builder().timeout(TIMEOUT).connect(servers.addresses[0].as_str()).await?;
                let keyspace = if traffic == Traffic::Linearizable { LINEARIZABLE } else { "" };
                Target::Keys(client.keyspace(keyspace))
            }
            Traffic::Dynamodb => {
                let endpoints: Vec<_> = servers.endpoints.iter().map(|address| Endpoint::new(address)).collect();
                let table = json!({
                    "TableName": "items",
                    "BillingMode": "PAY_PER_REQUEST",
                    "KeySchema": [{ "AttributeName": "k", "KeyType": "HASH" }],
                    "AttributeDefinitions": [{ "AttributeName": "k", "AttributeType": "S" }],
                });
                if endpoints[0].call("CreateTable", table.to_string()).await? != Outcome::Served {
                    return Err("the table was not created".into());
                }
                Target::Table(endpoints)
            }
            Traffic::Etcd => {
                let mut clients = Vec::new();
                for address in &servers.addresses {
                    let options = etcd_client::ConnectOptions::new().with_timeout(TIMEOUT);
                    clients.push(etcd_client::Client::connect([address], Some(options)).await?.kv_client());
                }
                Target::Etcd(clients)
            }
        };
        Ok(Self { target, sent: AtomicU64::new(0) })
    }

    pub(super) fn has_used_every_key(&self) -> bool {
        self.sent.load(Relaxed) >= KEYS
    }

    pub(super) async fn put(&self) -> Result<Outcome, Failed> {
        let number = self.sent.fetch_add(1, Relaxed);
        let key = format!("key{:08}", number % KEYS);
        let value = value(number);
        match &self.target {
            Target::Keys(client) => Ok(match client.put(key, value).await {
                Ok(_) => Outcome::Served,
                Err(error) if error.is_unknown() => Outcome::Unknown,
                Err(_) => Outcome::Refused,
            }),
            Target::Table(endpoints) => {
                let put = format!(r#"{{"TableName":"items","Item":{{"k":{{"S":"{key}"}},"v":{{"S":"{value}"}}}}}}"#);
                endpoints[number as usize % endpoints.len()].call("PutItem", put).await
            }
            Target::Etcd(clients) => {
                let mut client = clients[number as usize % clients.len()].clone();
                match tokio::time::timeout(TIMEOUT, client.put(key, value, None)).await {
                    Ok(Ok(_)) => Ok(Outcome::Served),
                    Ok(Err(etcd_client::Error::GRpcStatus(status)))
                        if status.message().contains("too many requests") =>
                    {
                        Ok(Outcome::Refused)
                    }
                    Ok(Err(etcd_client::Error::GRpcStatus(_))) | Err(_) => Ok(Outcome::Unknown),
                    Ok(Err(error)) => Err(error.into()),
                }
            }
        }
    }
}

/// The DynamoDB port of one node.
struct Endpoint {
    address: String,
    /// `None` stands for a connection that may still be opened.
    idle: Mutex<Vec<Option<SendRequest<String>>>>,
}

impl Endpoint {
    fn new(address: &str) -> Self {
        Self { address: address.to_string(), idle: Mutex::new((0..CONNECTIONS_PER_NODE).map(|_| None).collect()) }
    }

    async fn call(&self, operation: &str, body: String) -> Result<Outcome, Failed> {
        let idle = || self.idle.lock().expect("no holder panics");
        let taken = idle().pop();
        let mut connection = match taken {
            None => return Ok(Outcome::Unsent),
            Some(Some(connection)) if !connection.is_closed() => connection,
            Some(_) => connect_http(&self.address).await?,
        };
        let request = hyper::Request::post("/")
            .header("host", &self.address)
            .header("content-type", "application/x-amz-json-1.0")
            .header("x-amz-target", format!("DynamoDB_20120810.{operation}"))
            .body(body)?;
        let exchanged = async {
            connection.ready().await?;
            let (head, body) = connection.send_request(request).await?.into_parts();
            Ok::<_, hyper::Error>((head.status.as_u16(), body.collect().await?.to_bytes()))
        }
        .await;
        idle().push(exchanged.is_ok().then_some(connection));
        let Ok((status, body)) = exchanged else { return Ok(Outcome::Unknown) };
        let body = String::from_utf8_lossy(&body);
        match status {
            200 => Ok(Outcome::Served),
            400 if body.contains("ProvisionedThroughputExceeded") => Ok(Outcome::Refused),
            503 => Ok(Outcome::Refused),
            500 => Ok(Outcome::Unknown),
            _ => Err(body.into()),
        }
    }
}
