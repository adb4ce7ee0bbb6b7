//! One loaded set of certificate files: the TLS configurations made from it, and the verification of peers.
//!
//! Session resumption is off, so that every connection presents its chain.

use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{Resumption, verify_server_cert_signed_by_trust_anchor};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{NoServerSessionStorage, ParsedCertificate, WebPkiClientVerifier};
use rustls::{CertificateError, ClientConfig, DigitallySignedStruct, RootCertStore, ServerConfig, SignatureScheme};
use stormglass_model::access::Credential;
use stormglass_world::NodeId;

use super::certificate::{CertificateInfo, certificates_in, pem_text};
use crate::TlsFiles;

/// A certificate, followed by its intermediate ones.
pub type Chain = Vec<CertificateDer<'static>>;

/// Whose files they are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// This node's.
    Node(NodeId),
    /// A client's. It may have no certificate of its own.
    Client,
}

/// The contents of [`TlsFiles`].
#[derive(PartialEq, Eq)]
pub(super) struct Contents {
    pub(super) ca: Vec<u8>,
    /// The certificate and its key.
    pub(super) own: Option<(Vec<u8>, Vec<u8>)>,
}

/// See the module.
pub struct Trust {
    servers: Arc<ChainVerifier>,
    clients: Arc<dyn ClientCertVerifier>,
    /// How it connects.
    pub as_client: Arc<ClientConfig>,
    /// `None` for a client.
    pub as_server: Option<Arc<ServerConfig>>,
    /// Its own certificate, if it has one.
    pub own: Option<CertificateInfo>,
    /// When the first certificate of the own chain expires.
    pub own_expires: Option<SystemTime>,
    /// When the first authority expires.
    pub ca_expires: Option<SystemTime>,
}

impl Trust {
    /// An error names the file.
    pub(super) fn new(files: &TlsFiles, contents: &Contents, role: Role) -> Result<Self, String> {
        #[allow(deprecated, reason = "`ring` lacks post-quantum key exchange, but builds in seconds; see security.md")]
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let authorities = certificates_in(&contents.ca).map_err(in_file(&files.ca))?;
        let ca_expires = first_expiry(&authorities).map_err(in_file(&files.ca))?;
        let mut roots = RootCertStore::empty();
        authorities.into_iter().try_for_each(|ca| roots.add(ca)).map_err(explain).map_err(in_file(&files.ca))?;
        let roots = Arc::new(roots);
        let clients = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone());
        let clients = clients.allow_unauthenticated().build().expect("there is an authority, and no revocation list");
        let servers = Arc::new(ChainVerifier { roots, provider: provider.clone() });
        let builder = ClientConfig::builder_with_provider(provider.clone()).with_safe_default_protocol_versions();
        let builder = builder.expect(VERSIONS).dangerous().with_custom_certificate_verifier(servers.clone());
        let Some((certificate, key)) = &contents.own else {
            let as_client = without_resumption(builder.with_no_client_auth());
            return Ok(Self { servers, clients, as_client, as_server: None, own: None, own_expires: None, ca_expires });
        };
        let chain = certificates_in(certificate).map_err(in_file(&files.certificate))?;
        let own = CertificateInfo::of(&chain[0]).map_err(in_file(&files.certificate))?;
        let own_expires = first_expiry(&chain).map_err(in_file(&files.certificate))?;
        let key = private_key(key).map_err(in_file(&files.key))?;
        let unusable = |error| match error {
            rustls::Error::InvalidCertificate(_) => in_file(&files.certificate)(explain(error)),
            other => in_file(&files.key)(explain(other)),
        };
        let as_client =
            without_resumption(builder.with_client_auth_cert(chain.clone(), key.clone_key()).map_err(unusable)?);
        let mut trust = Self { servers, clients, as_client, as_server: None, own: Some(own), own_expires, ca_expires };
        if let Role::Node(node) = role {
            let usable = trust.check_client(&chain).and_then(|_| trust.check_node(&chain, node));
            usable.map_err(in_file(&files.certificate))?;
            let builder = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
            let builder = builder.expect(VERSIONS).with_client_cert_verifier(trust.clients.clone());
            let mut config = builder.with_single_cert(chain, key).map_err(unusable)?;
            (config.session_storage, config.send_tls13_tickets) = (Arc::new(NoServerSessionStorage {}), 0);
            trust.as_server = Some(Arc::new(config));
        }
        Ok(trust)
    }

    /// Checks that a chain is now valid for `node`.
    /// Returns when it was issued, in microseconds since 1970.
    pub fn check_node(&self, chain: &[CertificateDer<'_>], node: NodeId) -> Result<u64, String> {
        let (own, intermediates) = chain.split_first().ok_or_else(|| format!("{node} presented no certificate"))?;
        let info = CertificateInfo::of(own)?;
        if !info.nodes().any(|named| named == node) {
            return Err(format!(
                "the certificate is not that of {node}: it needs the subject alternative name DNS:{node}"
            ));
        }
        self.servers.verify(own, intermediates, UnixTime::now()).map_err(explain)?;
        Ok(info.issued_micros)
    }

    /// Checks that a chain is now valid for a client, and returns what it proves.
    pub fn check_client(&self, chain: &[CertificateDer<'_>]) -> Result<Credential, String> {
        let Some((own, intermediates)) = chain.split_first() else { return Ok(Credential::None) };
        self.clients.verify_client_cert(own, intermediates, UnixTime::now()).map_err(explain)?;
        let info = CertificateInfo::of(own)?;
        let is_node = info.nodes().next().is_some_and(|node| self.check_node(chain, node).is_ok());
        let issued_micros = info.issued_micros;
        Ok(if is_node {
            Credential::NodeCertificate { nodes: info.nodes().collect(), issued_micros }
        } else {
            Credential::Certificate { name: info.name.into(), issued_micros }
        })
    }
}

const VERSIONS: &str = "the provider supports TLS 1.2 and 1.3";

fn in_file(path: &Path) -> impl Fn(String) -> String {
    move |reason| format!("{}: {reason}", path.display())
}

fn without_resumption(mut config: ClientConfig) -> Arc<ClientConfig> {
    config.resumption = Resumption::disabled();
    Arc::new(config)
}

pub(super) fn first_expiry(chain: &[CertificateDer<'_>]) -> Result<Option<SystemTime>, String> {
    let all: Result<Vec<_>, _> = chain.iter().map(CertificateInfo::of).collect();
    Ok(all?.into_iter().map(|info| info.expires).min())
}

/// The error never quotes the file.
fn private_key(pem: &[u8]) -> Result<PrivateKeyDer<'static>, String> {
    let text = pem_text(pem)?;
    if text.contains("ENCRYPTED") {
        return Err("the key has a passphrase; remove it with `openssl pkey -in KEY -out tls.key`".to_string());
    }
    PrivateKeyDer::from_pem_slice(text.as_bytes()).map_err(|_| "no private key found in PEM format".to_string())
}

/// Says what is wrong with a certificate in an operator's terms.
pub(super) fn explain(error: rustls::Error) -> String {
    use CertificateError as Of;
    match error {
        rustls::Error::InvalidCertificate(Of::Expired | Of::ExpiredContext { .. }) => "the certificate has expired",
        rustls::Error::InvalidCertificate(Of::NotValidYet | Of::NotValidYetContext { .. }) => {
            "the certificate is not valid yet; check the clock"
        }
        rustls::Error::InvalidCertificate(Of::UnknownIssuer | Of::BadSignature) => {
            "the certificate is not signed by a trusted CA"
        }
        rustls::Error::InvalidCertificate(Of::InvalidPurpose | Of::InvalidPurposeContext { .. }) => {
            "the certificate's extended key usage lacks clientAuth or, for a node, serverAuth"
        }
        rustls::Error::InconsistentKeys(_) => {
            "the key does not belong to the first certificate in the certificate file"
        }
        rustls::Error::AlertReceived(alert) => return format!("the peer refused this side's certificate ({alert:?})"),
        other if format!("{other:?}").contains("UnsupportedCertVersion") => {
            "the certificate is X.509 version 1; issue it with an extension, such as extendedKeyUsage"
        }
        other if format!("{other:?}").contains("CaUsedAsEndEntity") => {
            "the certificate is that of a CA; issue it with basicConstraints=CA:FALSE"
        }
        rustls::Error::General(reason) if reason.contains("private key") => {
            "unsupported key: use RSA with 2048 to 4096 bits, ECDSA with P-256 or P-384, or Ed25519"
        }
        other => return other.to_string(),
    }
    .to_string()
}

/// Verifies a server's chain but not its name, which the caller checks once the server has said which node it is.
#[derive(Debug)]
struct ChainVerifier {
    roots: Arc<RootCertStore>,
    provider: Arc<CryptoProvider>,
}

impl ChainVerifier {
    fn verify(
        &self,
        own: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), rustls::Error> {
        let algorithms = self.provider.signature_verification_algorithms.all;
        verify_server_cert_signed_by_trust_anchor(
            &ParsedCertificate::try_from(own)?,
            &self.roots,
            intermediates,
            now,
            algorithms,
        )
    }
}

impl ServerCertVerifier for ChainVerifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        self.verify(own, intermediates, now).map(|()| ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls12_signature(message, certificate, signed, &self.provider.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        verify_tls13_signature(message, certificate, signed, &self.provider.signature_verification_algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.provider.signature_verification_algorithms.supported_schemes()
    }
}
