//! chitchat's transport over simulated UDP.
//!
//! From 0.12 on its encoding is private. A message then passes through chitchat's in-memory transport, which encodes and decodes it and
//! enforces the size of a datagram, and the datagram carries only a ticket for it. Such a message is never duplicated.

use std::net::SocketAddr;

use async_trait::async_trait;
#[cfg(outcomes)]
use chitchat::transport::{RecvOutcome, SendOutcome};
use chitchat::transport::{Socket, Transport};
use stormglass_tokio::net::UdpSocket;

use self::codec::{Codec, Message};

#[derive(Default)]
pub struct Udp(Codec);

struct Datagrams {
    socket: UdpSocket,
    codec: Codec,
    buffer: Vec<u8>,
}

#[async_trait]
impl Transport for Udp {
    async fn open(&self, address: SocketAddr) -> anyhow::Result<Box<dyn Socket>> {
        let socket = UdpSocket::bind(address).await?;
        Ok(Box::new(Datagrams { socket, codec: self.0.clone(), buffer: vec![0; 1 << 16] }))
    }
}

impl Datagrams {
    async fn send_message(&self, to: SocketAddr, message: Message) -> anyhow::Result<usize> {
        Ok(self.socket.send_to(&self.codec.encode(message).await?, to).await?)
    }

    async fn receive_message(&mut self) -> anyhow::Result<(SocketAddr, Message, usize)> {
        loop {
            let (length, from) = self.socket.recv_from(&mut self.buffer).await?;
            if let Some(message) = self.codec.decode(&self.buffer[..length]) {
                return Ok((from, message, length));
            }
        }
    }
}

#[cfg(not(envelopes))]
mod codec {
    pub use chitchat::ChitchatMessage as Message;
    use chitchat::{Deserializable as _, Serializable as _};

    #[derive(Clone, Default)]
    pub struct Codec(());

    impl Codec {
        pub async fn encode(&self, message: Message) -> anyhow::Result<Vec<u8>> {
            Ok(message.serialize_to_vec())
        }

        pub fn decode(&self, mut bytes: &[u8]) -> Option<Message> {
            let message = Message::deserialize(&mut bytes).ok();
            stormglass_harness::always("every message can be decoded", message.is_some());
            message
        }
    }
}

#[cfg(envelopes)]
mod codec {
    use std::collections::BTreeMap;
    use std::sync::{Arc, Mutex};

    pub use chitchat::ChitchatEnvelope as Message;
    use chitchat::transport::{ChannelTransport, Transport as _};

    use crate::locked;

    const DATAGRAM_BYTES_MAX: usize = 65_507;

    /// The messages under way by ticket, and the last ticket.
    #[derive(Clone, Default)]
    pub struct Codec(Arc<Mutex<(BTreeMap<u64, Message>, u64)>>);

    impl Codec {
        pub async fn encode(&self, message: Message) -> anyhow::Result<Vec<u8>> {
            let address = ([127, 0, 0, 1], 1).into();
            let mut loopback = ChannelTransport::with_mtu(DATAGRAM_BYTES_MAX).open(address).await?;
            loopback.send(address, message).await?;
            #[cfg(outcomes)]
            let message = loopback.recv().await?.envelope;
            #[cfg(not(outcomes))]
            let message = loopback.recv().await?.1;
            let (messages, ticket) = &mut *locked(&self.0);
            *ticket += 1;
            messages.insert(*ticket, message);
            Ok(ticket.to_be_bytes().to_vec())
        }

        pub fn decode(&self, bytes: &[u8]) -> Option<Message> {
            locked(&self.0).0.remove(&u64::from_be_bytes(bytes.try_into().ok()?))
        }
    }
}

#[cfg(not(outcomes))]
#[async_trait]
impl Socket for Datagrams {
    async fn send(&mut self, to: SocketAddr, message: Message) -> anyhow::Result<()> {
        self.send_message(to, message).await.map(drop)
    }

    async fn recv(&mut self) -> anyhow::Result<(SocketAddr, Message)> {
        self.receive_message().await.map(|(from, message, _)| (from, message))
    }
}

#[cfg(outcomes)]
#[async_trait]
impl Socket for Datagrams {
    fn local_addr(&self) -> anyhow::Result<SocketAddr> {
        Ok(self.socket.local_addr()?)
    }

    async fn send(&mut self, to: SocketAddr, message: Message) -> anyhow::Result<SendOutcome> {
        Ok(SendOutcome { num_bytes_sent: self.send_message(to, message).await? })
    }

    async fn recv(&mut self) -> anyhow::Result<RecvOutcome> {
        let (from_addr, envelope, num_bytes_received) = self.receive_message().await?;
        Ok(RecvOutcome { from_addr, envelope, num_bytes_received })
    }
}
