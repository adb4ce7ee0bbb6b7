//! The service in production, on real sockets and files.
//! Its arguments are `ADDRESS DIRECTORY [PRIMARY]`.

mod service;

use hyper_util::client::legacy::connect::HttpConnector;
use tokio::{fs, net};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), service::Failure> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [address, directory, primary @ ..] = &arguments[..] else {
        return Err("usage: ADDRESS DIRECTORY [PRIMARY]".into());
    };
    service::start(address, directory, primary.first().cloned()).await?;
    std::future::pending().await
}
