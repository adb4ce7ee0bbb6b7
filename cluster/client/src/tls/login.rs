//! The exchange that follows the protocol handshake on a TLS connection.
//!
//! ```text
//!   dialler ─▶ u16 LE length │ its token; empty for none          node ─▶ u16 LE length │ why it refuses; empty if it accepts
//! ```
//!
//! The dialler speaks only after it has verified the node, so an impostor never sees a token.

use std::io;

use stormglass_protocol::network::Duplex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

const BYTES_MAX: usize = 1_024;

/// Sends one message, cut to its limit.
pub async fn send(stream: &mut impl Duplex, text: &str) -> io::Result<()> {
    let text = &text.as_bytes()[..text.len().min(BYTES_MAX)];
    stream.write_all(&[&(text.len() as u16).to_le_bytes(), text].concat()).await?;
    stream.flush().await
}

/// Receives one message.
pub async fn receive(stream: &mut impl Duplex) -> io::Result<String> {
    let length = usize::from(stream.read_u16_le().await?);
    if length > BYTES_MAX {
        return Err(io::Error::other("malformed login message"));
    }
    let mut bytes = vec![0; length];
    stream.read_exact(&mut bytes).await?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
