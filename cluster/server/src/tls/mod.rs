//! What only nodes and operators need of TLS: a small certificate authority for `stormglass cert`, and telling TLS from plaintext.
//! The rest is in [`stormglass_client::tls`].

mod issue;

pub use stormglass_client::tls::{Role, Tls};

pub use self::issue::{Authority, Issued};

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
