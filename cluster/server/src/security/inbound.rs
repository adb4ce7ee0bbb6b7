//! Accepts the connections of a secured node, and tells the node which credential each client has.
//!
//! ```text
//!   first byte ─┬─ TLS ───────▶ handshake ─▶ a node: its certificate must name it │ a client: its token, or else its certificate
//!               ╰─ plaintext ─▶ permissive: believed, as without security │ enforced: told that TLS is required
//! ```
//!
//! A client chooses its own id, and replies go to that id. So the node sees an id derived from it and from the credential, and no client
//! can take over the requests or replies of one with another credential.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use ring::hmac;
use stormglass_client::tls::{BearerToken, Chain, ClientSecurity, Tls, first_of, login};
use stormglass_node::access::{AuditEvent, Credential, Origin, Policy, SecurityHooks};
use stormglass_node::node::Node;
use stormglass_node::outcome::Error;
use stormglass_node::world::real::{Channel, Ending, Guard, Handshake, MeteredStream, Pending};
use stormglass_node::world::{ClientId, NodeId, Peer};

use super::AuditLog;
use super::plaintext::Plaintext;
use crate::tls::starts_tls;

/// How often a client's login looks whether the node has opened its data.
const STARTUP_POLL: Duration = Duration::from_millis(20);

/// How often a connection with another node looks whether that node has been removed.
const REVOCATION_POLL: Duration = Duration::from_millis(250);

/// What a connection has proved.
enum Proof {
    Client(Origin),
    /// With the time at which its certificate was issued.
    Node(NodeId, u64),
}

type Authenticate = Arc<dyn Fn(&Proof) -> Result<(), Error> + Send + Sync>;

/// The security of one node.
pub struct NodeSecurity {
    pub(crate) tls: Arc<Tls>,
    pub(crate) policy: Policy,
    pub(crate) audit: AuditLog,
    pub(crate) plaintext: Plaintext,
    outbound: ClientSecurity,
    /// The node's check of a credential, while it is open.
    authenticate: Arc<Mutex<Option<Authenticate>>>,
    /// Each connection holds its credential.
    clients: Mutex<BTreeMap<ClientId, Weak<Origin>>>,
    id_key: hmac::Key,
}

/// Keeps a node attached to its security; see [`NodeSecurity::attach`].
pub struct Attached(Arc<NodeSecurity>);

impl Drop for Attached {
    fn drop(&mut self) {
        // The node and its security refer to each other.
        locked(&self.0.authenticate).take();
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

/// `None` until the node has opened its data.
fn check(authenticate: &Mutex<Option<Authenticate>>, proof: &Proof) -> Option<Result<(), Ending>> {
    let authenticate = locked(authenticate).clone()?;
    Some(authenticate(proof).map_err(|failure| Ending::refusing(&failure)))
}

/// Completes when a proof no longer holds.
async fn revoked(authenticate: Arc<Mutex<Option<Authenticate>>>, proof: Proof) -> Ending {
    loop {
        tokio::time::sleep(REVOCATION_POLL).await;
        if let Some(Err(ending)) = check(&authenticate, &proof) {
            return ending;
        }
    }
}

impl NodeSecurity {
    /// `tls` must have been loaded for a node.
    pub fn new(tls: Arc<Tls>, policy: Policy, audit: AuditLog) -> Arc<Self> {
        let id_key = hmac::Key::new(hmac::HMAC_SHA256, BearerToken::generate().reveal().as_bytes());
        let outbound = ClientSecurity::of_node(tls.clone(), policy.is_permissive);
        Arc::new(Self {
            tls,
            policy,
            audit,
            plaintext: Plaintext::default(),
            outbound,
            authenticate: Arc::default(),
            clients: Mutex::default(),
            id_key,
        })
    }

    /// How this node connects to others as a client, for diagnostics.
    pub fn as_client(&self) -> ClientSecurity {
        self.outbound.clone()
    }

    /// Turns on the node's access control. Clients can log in until the result is dropped.
    pub fn attach(self: &Arc<Self>, node: &Node) -> Attached {
        node.secure(self.policy.clone(), self.clone());
        let node = node.clone();
        *locked(&self.authenticate) = Some(Arc::new(move |proof| match proof {
            Proof::Client(origin) => node.authenticate_from(origin, "connect").map(drop),
            Proof::Node(peer, issued_micros) => node.authenticate_peer(*peer, *issued_micros),
        }));
        Attached(self.clone())
    }

    /// Records a connection that failed before the node saw a credential.
    pub(crate) fn audit_refusal(&self, from: SocketAddr, ending: &Ending) {
        if ending.is_unauthenticated() {
            let reason = ending.refusal().map_or_else(|| ending.to_string(), |refusal| refusal.message);
            self.audit.record(&AuditEvent::refused_connection(from.to_string(), reason));
        }
    }

    async fn open(&self, mut stream: MeteredStream, handshake: Handshake) -> Result<Channel, Ending> {
        let from = stream.socket().peer_addr()?;
        let audited = |ending: &Ending| self.audit_refusal(from, ending);
        if !starts_tls(stream.socket()).await? {
            if !self.policy.is_permissive {
                handshake.demand_tls(&mut stream).await;
                return Err(Ending::unauthenticated("the peer does not use TLS")).inspect_err(audited);
            }
            let claimed = handshake.exchange(&mut stream).await?;
            let counted = self.plaintext.open(from);
            let (peer, held) = match claimed {
                Peer::Client(id) => {
                    let (id, held) = self.register(id, Origin::new(Credential::None, from));
                    (Peer::Client(id), Some(held))
                }
                Peer::Node(_) => (claimed, None),
            };
            return Ok(Channel::new(stream, peer, async move { (std::future::pending().await, counted, held).0 }));
        }
        let (mut stream, chain) = self.tls.accept(stream).await.inspect_err(audited)?;
        let claimed = handshake.exchange(&mut stream).await?;
        let token = login::receive(&mut stream).await?;
        let identified = match self.identify(claimed, &chain, &token, from).inspect_err(audited) {
            Ok(proof) => self.authenticate(&proof).await.map(|()| proof),
            Err(ending) => Err(ending),
        };
        login::send(&mut stream, &identified.as_ref().err().map(Ending::to_string).unwrap_or_default()).await?;
        let tls = self.tls.clone();
        Ok(match (identified?, claimed) {
            (Proof::Client(origin), Peer::Client(id)) => {
                let (id, held) = self.register(id, origin);
                Channel::new(stream, Peer::Client(id), async move { (tls.distrusted(chain, None).await, held).0 })
            }
            (proof, Peer::Node(node)) => {
                let revoked = revoked(self.authenticate.clone(), proof);
                Channel::new(stream, claimed, first_of(tls.distrusted(chain, Some(node)), revoked))
            }
            (Proof::Node(..), Peer::Client(_)) => {
                unreachable!("only a peer that claims to be a node is checked as one")
            }
        })
    }

    fn identify(&self, claimed: Peer, chain: &Chain, token: &str, from: SocketAddr) -> Result<Proof, Ending> {
        let client = |credential| Proof::Client(Origin::new(credential, from));
        let proof = match claimed {
            Peer::Node(node) => self.tls.trust().check_node(chain, node).map(|issued| Proof::Node(node, issued)),
            Peer::Client(_) if token.is_empty() => self.tls.trust().check_client(chain).map(client),
            Peer::Client(_) => BearerToken::parse(token).map(|token| client(Credential::Token(token.digest().into()))),
        };
        proof.map_err(Ending::unauthenticated)
    }

    /// The node checks each request of a client too. This check keeps a connection without a valid credential from holding resources.
    async fn authenticate(&self, proof: &Proof) -> Result<(), Ending> {
        loop {
            match check(&self.authenticate, proof) {
                Some(checked) => return checked,
                None => tokio::time::sleep(STARTUP_POLL).await,
            }
        }
    }

    /// Returns the client's id within this node. Its credential is known while the second value lives.
    fn register(&self, claimed: ClientId, origin: Origin) -> (ClientId, Arc<Origin>) {
        let credential = &origin.credential;
        let tag = hmac::sign(&self.id_key, format!("{claimed} {credential:?}").as_bytes());
        let id = ClientId(u64::from_le_bytes(*tag.as_ref().first_chunk().expect("32 bytes")));
        let mut clients = locked(&self.clients);
        clients.retain(|_, origin| origin.strong_count() > 0);
        // An earlier connection of the same client may still be open.
        let held = clients.get(&id).and_then(Weak::upgrade).unwrap_or_else(|| Arc::new(origin));
        clients.insert(id, Arc::downgrade(&held));
        (id, held)
    }
}

impl Guard for NodeSecurity {
    fn accept(&self, stream: MeteredStream, handshake: Handshake) -> Pending<'_, Result<Channel, Ending>> {
        Box::pin(self.open(stream, handshake))
    }

    fn connect<'a>(&'a self, address: &'a str, handshake: Handshake) -> Pending<'a, Result<Channel, Ending>> {
        let admit = |node, issued_micros| {
            let proof = Proof::Node(node, issued_micros);
            check(&self.authenticate, &proof).unwrap_or(Ok(()))?;
            Ok(revoked(self.authenticate.clone(), proof))
        };
        Box::pin(self.outbound.open(address, handshake, admit))
    }
}

impl SecurityHooks for NodeSecurity {
    fn credential(&self, client: ClientId) -> Credential {
        self.origin(client).credential
    }

    fn origin(&self, client: ClientId) -> Origin {
        locked(&self.clients).get(&client).and_then(Weak::upgrade).map_or(Credential::None.into(), Arc::unwrap_or_clone)
    }

    fn audit(&self, event: AuditEvent) {
        self.audit.record(&event);
    }
}
