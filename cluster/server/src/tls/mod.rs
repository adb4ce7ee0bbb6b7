//! Certificates and TLS, with `rustls`.
//!
//! ```text
//!   certificate.rs   what a certificate says         trust.rs    one loaded set of files, and verification against it
//!   reload.rs        follows changes to the files    issue.rs    a small certificate authority, for `stormglass cert`
//! ```
//!
//! A certificate is node n1's if it has the DNS name `n1` and is valid for server authentication. Nodes and commands check that name
//! instead of the address that they dialled, because addresses change. Any other certificate is a client's, named by its common name.

mod certificate;
mod issue;
mod reload;
mod trust;

pub use self::certificate::CertificateInfo;
pub use self::issue::{Authority, Issued};
pub use self::reload::Tls;
pub(crate) use self::trust::Chain;
pub use self::trust::Role;

/// The first byte of a TLS connection.
const HANDSHAKE_RECORD: u8 = 0x16;

/// Waits for a connection's first byte, and returns whether it starts TLS. Nothing is consumed.
pub(crate) async fn starts_tls(stream: &tokio::net::TcpStream) -> std::io::Result<bool> {
    let mut first = [0];
    match stream.peek(&mut first).await? {
        0 => Err(std::io::ErrorKind::UnexpectedEof.into()),
        _ => Ok(first[0] == HANDSHAKE_RECORD),
    }
}
