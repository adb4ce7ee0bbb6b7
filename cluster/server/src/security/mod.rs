//! A secured node's side of the network, and a client's.
//!
//! ```text
//!   inbound.rs    accepts connections, and remembers each client's credential for the node
//!   outbound.rs   connects to nodes            login.rs   the exchange that follows the protocol handshake
//!   token.rs      bearer tokens                audit.rs   the audit log
//!   signature.rs  access keys of the DynamoDB endpoint
//! ```
//!
//! What a credential may do is decided in `stormglass_node::access`.

mod audit;
mod inbound;
mod login;
mod outbound;
mod plaintext;
mod signature;
mod token;

pub use self::audit::AuditLog;
pub use self::inbound::{Attached, NodeSecurity};
pub use self::outbound::ClientSecurity;
pub use self::signature::AccessKeys;
pub(crate) use self::signature::{Signature, claimed_identity};
pub use self::token::BearerToken;
