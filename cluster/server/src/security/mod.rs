//! A secured node's side of the network. A client's is in [`stormglass_client::tls`].
//!
//! ```text
//!   inbound.rs    accepts connections, and remembers each client's credential for the node
//!   audit.rs      the audit log
//!   signature.rs  access keys of the DynamoDB endpoint
//! ```
//!
//! What a credential may do is decided in `stormglass_node::access`.

mod audit;
mod inbound;
mod plaintext;
mod signature;

pub use self::audit::AuditLog;
pub use self::inbound::{Attached, NodeSecurity};
pub use self::signature::AccessKeys;
pub(crate) use self::signature::{Signature, claimed_identity};
pub use stormglass_client::tls::BearerToken;
pub use stormglass_client::tls::ClientSecurity;
