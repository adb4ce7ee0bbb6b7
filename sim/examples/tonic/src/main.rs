//! tonic, unmodified, with hyper, h2 and rustls below it: servers and clients on different hosts, and all four kinds of call.
//!
//! Calls must be linearizable, and arrive unchanged, in order and at most once. Channels must reconnect after every fault.

mod client;
mod messages;
mod metadata;
mod server;
mod settings;
mod tls;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::{Arc, Mutex};

use stormglass_tokio::prelude::*;
use tokio::sync::Notify;
use tonic::Code;
use tonic::service::{InterceptorLayer, Routes};
use tonic::transport::Channel;

use crate::messages::Message;
use crate::server::Registers;

#[derive(Default)]
struct Servers(Registers);

#[derive(Default)]
struct Shutdown {
    asked: Notify,
    done: Notify,
}

impl System for Servers {
    type Node = (NodeId, Arc<Shutdown>);
    const NODES: RangeInclusive<u16> = 1..=2;
    const EXECUTOR: Executor = stormglass_tokio::EXECUTOR;
    const SETTINGS: &[Setting] = settings::SETTINGS;
    const ACTIONS: &[&str] = &["no_token", "unknown_service", "wrong_domain", "no_certificate"];
    const SOMETIMES: &[&str] = &["no_token", "unknown_service"];

    async fn start(&self, host: Host) -> Result<Self::Node, Error> {
        let mut server = settings::server(tls::server())?.layer(InterceptorLayer::new(metadata::admit));
        let router = server.add_routes(Routes::new(self.0.clone()));
        let incoming = TcpIncoming::from(net::TcpListener::bind("0.0.0.0:80").await?);
        let shutdown = Arc::<Shutdown>::default();
        let node = (host.id(), shutdown.clone());
        tokio::spawn(async move {
            let served = router.serve_with_incoming_shutdown(incoming, shutdown.asked.notified()).await;
            served.unwrap_or_else(|error| host.fail(format!("the server has ended: {error}")));
            shutdown.done.notify_one();
        });
        Ok(node)
    }

    /// The node calls itself.
    async fn act(&self, (node, _): &Self::Node, action: &str) -> Result<(), Error> {
        client::call_wrongly(*node, action).await?;
        Self::ACTIONS.iter().for_each(|name| sometimes(name, *name == action));
        Ok(())
    }

    async fn stop(&self, (_, shutdown): &Self::Node) {
        shutdown.asked.notify_one();
        shutdown.done.notified().await;
    }
}

/// Each client keeps one channel to each server.
#[derive(Default)]
struct Clients(Mutex<BTreeMap<(u32, NodeId), Channel>>);

impl Clients {
    async fn channel(&self, client: u32, node: NodeId) -> Result<Channel, Error> {
        if let Some(channel) = self.0.lock()?.get(&(client, node)) {
            return Ok(channel.clone());
        }
        let channel = client::connect(node).await?;
        self.0.lock()?.insert((client, node), channel.clone());
        Ok(channel)
    }
}

impl Workload<Servers> for Clients {
    const MODEL: Model = Model::CasRegister;
    const REMOTE: bool = true;

    async fn request(&self, node: NodeId, operation: Operation) -> Result<Reply, Error> {
        let channel = self.channel(operation.client, node).await?;
        let read = Message { key: operation.key, padding: operation.value_bytes as u64, ..Message::default() };
        let message = match operation.request {
            Request::Write(new) => Message { new, ..read },
            Request::Cas { expected, new } => Message { expected, new, ..read },
            _ => read,
        };
        match client::call(channel, message).await {
            Ok(found) if operation.request == Request::Read => Ok(Reply::Value((found.new != 0).then_some(found.new))),
            Ok(_) => Ok(Reply::Done),
            Err(status) if status.code() == Code::FailedPrecondition => Err(Error::not_applied("it has another value")),
            Err(status) => Err(status.message().into()),
        }
    }
}

fn main() -> ExitCode {
    tls::install_provider();
    Simulation::<Servers, Clients>::main()
}
