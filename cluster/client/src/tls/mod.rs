//! TLS and tokens, with `rustls`. Start with [`ClientSecurity`]. Nodes use the same code for their connections.
//!
//! ```text
//!   outbound.rs      connects to a node              login.rs    the exchange that follows the protocol handshake
//!   token.rs         bearer tokens                   reload.rs   follows changes to the files
//!   certificate.rs   what a certificate says         trust.rs    one loaded set of files, and verification against it
//! ```
//!
//! A certificate is node n1's if it has the DNS name `n1` and is valid for server authentication. Nodes and clients check that name
//! instead of the address that they dialled, because addresses change. Any other certificate is a client's, named by its common name.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "TLS runs only on real sockets, files and clocks"
)]

pub mod certificate;
pub mod login;
mod outbound;
mod reload;
mod token;
mod trust;

pub use self::certificate::CertificateInfo;
pub use self::outbound::{ClientSecurity, first_of};
pub use self::reload::Tls;
pub use self::token::BearerToken;
pub use self::trust::{Chain, Role, Trust};
