//! The metadata and the status of a call. Both follow from its message, so the receiver can check them.
//!
//! They have what needs encoding: binary values, a repeated key, and text that is not ASCII.

use stormglass_harness::always;
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Code, Request, Status};

use crate::messages::Message;
use crate::settings::{AGENT, is};

pub const TOKEN: &str = "token";

fn bytes(message: Message) -> Vec<u8> {
    (0..message.padding % 20).map(|index| (message.new + 37 * index) as u8).collect()
}

pub fn of(message: Message) -> MetadataMap {
    let mut metadata = MetadataMap::new();
    metadata.append("tag", message.new.into());
    metadata.append("tag", message.key.into());
    metadata.insert_bin("tag-bin", MetadataValue::from_bytes(&bytes(message)));
    metadata
}

pub fn is_of(metadata: &MetadataMap, message: Message) -> bool {
    let binary = metadata.get_bin("tag-bin").and_then(|value| value.to_bytes().ok());
    metadata.get_all("tag").iter().eq(of(message).get_all("tag").iter())
        && binary.is_some_and(|it| it == bytes(message))
}

/// The answer to a request that expects another value.
pub fn mismatch(message: Message) -> Status {
    let text = format!("its value ≠ {}, 100%\n", message.expected);
    Status::with_details_and_metadata(Code::FailedPrecondition, text, bytes(message).into(), of(message))
}

/// The server's interceptor.
pub fn admit(request: Request<()>) -> Result<Request<()>, Status> {
    always("a request has its peer's address", request.remote_addr().is_some());
    always("only mutual TLS shows a certificate", request.peer_certs().is_some() == is("tls", "mutual"));
    let agent = request.metadata().get("user-agent").and_then(|agent| agent.to_str().ok());
    always("a request names its user agent", agent.is_some_and(|agent| agent.starts_with(AGENT)));
    if request.metadata().contains_key(TOKEN) { Ok(request) } else { Err(Status::unauthenticated("no token")) }
}
