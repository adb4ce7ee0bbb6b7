//! TLS with rustls and ring, made deterministic.
//!
//! rustls gets a provider whose random bytes and X25519 keys come from libc's `getrandom`, which the seed supplies. Ed25519 signatures
//! need none.
//!
//! Servers and clients share one certificate for `guest.test`. It never expires, and its private key is 32 zero bytes.

use ring::agreement::{EphemeralPrivateKey, PublicKey, UnparsedPublicKey, X25519, agree_ephemeral};
use rustls::crypto::{
    ActiveKeyExchange, CryptoProvider, GetRandomFailed, SecureRandom, SharedSecret, SupportedKxGroup,
};
use rustls::{Error, NamedGroup, PeerMisbehaved};
use stormglass_harness::setting;
use tonic::transport::{Certificate, ClientTlsConfig, Identity, ServerTlsConfig};

use crate::settings::{is, optional_time};

pub const DOMAIN: &str = "guest.test";

fn authority() -> Certificate {
    Certificate::from_pem(include_str!("../certificates/authority.pem"))
}

fn identity() -> Identity {
    Identity::from_pem(include_str!("../certificates/guest.pem"), include_str!("../certificates/guest-key.pem"))
}

pub fn server() -> ServerTlsConfig {
    let mut config = ServerTlsConfig::new().identity(identity()).ignore_client_order(setting("server_picks_cipher"));
    if !is("tls", "server") {
        config = config.client_ca_root(authority()).client_auth_optional(is("tls", "optional"));
    }
    optional_time("handshake_timeout_ms").into_iter().fold(config, ServerTlsConfig::timeout)
}

/// The configuration of a client that expects the server to be `domain`.
pub fn client(domain: &str, has_identity: bool) -> ClientTlsConfig {
    let config = ClientTlsConfig::new().ca_certificate(authority()).domain_name(domain);
    let config = has_identity.then(identity).into_iter().fold(config, ClientTlsConfig::identity);
    optional_time("handshake_timeout_ms").into_iter().fold(config, ClientTlsConfig::timeout)
}

pub fn install_provider() {
    #[allow(deprecated, reason = "ring builds much faster than aws-lc, and nothing here needs post-quantum algorithms")]
    let provider = rustls::crypto::ring::default_provider();
    let provider = CryptoProvider { secure_random: &Seeded, kx_groups: vec![&Seeded], ..provider };
    provider.install_default().expect("it is the first");
}

#[derive(Debug)]
struct Seeded;

impl SecureRandom for Seeded {
    fn fill(&self, bytes: &mut [u8]) -> Result<(), GetRandomFailed> {
        getrandom::fill(bytes).map_err(|_| GetRandomFailed)
    }
}

impl SupportedKxGroup for Seeded {
    fn start(&self) -> Result<Box<dyn ActiveKeyExchange>, Error> {
        let mut bytes = [0; 32];
        self.fill(&mut bytes)?;
        #[allow(deprecated, reason = "ring has no other way to make a key from given bytes")]
        let random = ring::test::rand::FixedSliceRandom { bytes: &bytes };
        let private = EphemeralPrivateKey::generate(&X25519, &random).map_err(|_| GetRandomFailed)?;
        let public = private.compute_public_key().map_err(|_| GetRandomFailed)?;
        Ok(Box::new(KeyExchange { private, public }))
    }

    fn name(&self) -> NamedGroup {
        NamedGroup::X25519
    }
}

struct KeyExchange {
    private: EphemeralPrivateKey,
    public: PublicKey,
}

impl ActiveKeyExchange for KeyExchange {
    fn complete(self: Box<Self>, peer: &[u8]) -> Result<SharedSecret, Error> {
        agree_ephemeral(self.private, &UnparsedPublicKey::new(&X25519, peer), |secret| SharedSecret::from(secret))
            .map_err(|_| PeerMisbehaved::InvalidKeyShare.into())
    }

    fn pub_key(&self) -> &[u8] {
        self.public.as_ref()
    }

    fn group(&self) -> NamedGroup {
        NamedGroup::X25519
    }
}
