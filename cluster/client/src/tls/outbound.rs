//! Connects to a node over TLS, verifies that it is the node it claims to be, and logs in.
//!
//! Only a permissive node falls back to plaintext, and it has no token to leak.

use std::io;
use std::path::Path;
use std::sync::Arc;

use stormglass_protocol::network::{Channel, Ending, Guard, Handshake, MeteredStream, Pending};
use stormglass_world::{NodeId, Peer};
use tokio::io::AsyncBufReadExt as _;

use super::{BearerToken, Role, login};
use crate::TlsFiles;
use crate::tls::Tls;

/// How a process connects to nodes.
#[derive(Clone)]
pub struct ClientSecurity {
    tls: Arc<Tls>,
    token: Option<BearerToken>,
    falls_back: bool,
}

impl ClientSecurity {
    /// A token takes precedence over a client certificate.
    pub fn new(tls: Arc<Tls>, token: Option<BearerToken>) -> Self {
        Self { tls, token, falls_back: false }
    }

    /// Uses `ca.crt` in `directory`, and `tls.crt` with `tls.key` if they are there.
    ///
    /// # Errors
    ///
    /// What is wrong, and in which file.
    pub fn in_directory(directory: impl AsRef<Path>, token: Option<BearerToken>) -> Result<Self, String> {
        let tls = Tls::load(&TlsFiles::in_directory(directory.as_ref()), Role::Client)?;
        Ok(Self::new(tls, token))
    }

    /// How a node connects to the others. A permissive one falls back to plaintext.
    pub fn of_node(tls: Arc<Tls>, is_permissive: bool) -> Self {
        Self { tls, token: None, falls_back: is_permissive }
    }

    /// `admit` gets the node, and the time at which its certificate was issued. The future that it returns ends the connection.
    pub async fn open<Revoked: Future<Output = Ending> + Send + 'static>(
        &self,
        address: &str,
        handshake: Handshake,
        admit: impl FnOnce(NodeId, u64) -> Result<Revoked, Ending>,
    ) -> Result<Channel, Ending> {
        let (mut stream, chain) = match self.tls.connect(handshake.open(address).await?).await {
            Ok(connected) => connected,
            Err(error) if !may_be_plaintext(&error) => return Err(Tls::ending(error)),
            Err(_) if self.falls_back => return Channel::plain(handshake.open(address).await?, handshake).await,
            Err(error) => {
                return Err(Ending::InputOutput(format!(
                    "no answer in TLS; does the node have `security:`? ({error})"
                )));
            }
        };
        // In TLS 1.3, the refusal of a client certificate arrives with the first read.
        stream.fill_buf().await.map_err(Tls::ending)?;
        let peer @ Peer::Node(node) = handshake.exchange(&mut stream).await? else { return Err(Ending::BadGreeting) };
        let revoked = admit(node, self.tls.trust().check_node(&chain, node).map_err(Ending::unauthenticated)?)?;
        login::send(&mut stream, self.token.as_ref().map_or("", BearerToken::reveal)).await?;
        match login::receive(&mut stream).await? {
            reason if reason.is_empty() => {
                Ok(Channel::new(stream, peer, first_of(self.tls.clone().distrusted(chain, Some(node)), revoked)))
            }
            reason => Err(Ending::refused_with(&reason)),
        }
    }
}

/// The earlier of two reasons to end a connection.
pub async fn first_of(one: impl Future<Output = Ending>, other: impl Future<Output = Ending>) -> Ending {
    tokio::select! {
        biased;
        ending = one => ending,
        ending = other => ending,
    }
}

/// A node without TLS sends its own handshake and closes the connection. The reset may overtake the bytes.
fn may_be_plaintext(error: &io::Error) -> bool {
    let of_tls = error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>());
    of_tls.is_none_or(|error| matches!(error, rustls::Error::InvalidMessage(_)))
}

impl Guard for ClientSecurity {
    fn accept(&self, _: MeteredStream, _: Handshake) -> Pending<'_, Result<Channel, Ending>> {
        Box::pin(async { Err(Ending::unauthenticated("a client accepts no connections")) })
    }

    fn connect<'a>(&'a self, address: &'a str, handshake: Handshake) -> Pending<'a, Result<Channel, Ending>> {
        Box::pin(self.open(address, handshake, |_, _| Ok(std::future::pending())))
    }
}
