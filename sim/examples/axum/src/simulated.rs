//! The service in the simulator.
//! n1 is the primary, clients are hosts on the network, and all logs must be equal in the end.

mod service;

use axum::http::Method;
use stormglass_tokio::prelude::*;

#[derive(Default)]
struct Service;

impl System for Service {
    type Node = service::Shared;
    const EXECUTOR: Executor = stormglass_tokio::EXECUTOR;

    async fn start(&self, host: Host) -> Result<Self::Node, Error> {
        Ok(service::start("0.0.0.0:80", ".", (host.id() != NodeId(1)).then(|| "n1:80".to_string())).await?)
    }
}

impl Workload<Self> for Service {
    const MODEL: Model = Model::Register;
    const REMOTE: bool = true;

    async fn request(&self, _: NodeId, Operation { key, request, .. }: Operation) -> Result<Reply, Error> {
        let url = format!("http://n1/keys/{key}");
        Ok(match request {
            Request::Write(value) => service::call(Method::PUT, url, value.to_string()).await.map(|_| Reply::Done)?,
            _ => Reply::Value(service::call(Method::GET, url, String::new()).await?.parse().ok()),
        })
    }

    async fn state(&self, store: &service::Shared) -> Result<Value, Error> {
        Ok(store.lock().await.log.lines().collect())
    }
}

fn main() -> ExitCode {
    Simulation::<Service>::main()
}
