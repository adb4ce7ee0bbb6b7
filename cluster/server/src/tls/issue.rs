//! Issues certificates, with `rcgen`: ECDSA P-256 keys, and the extensions that strict clients require.
//! Nothing here touches a file.

use std::time::{Duration, SystemTime};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, PublicKeyData as _,
};
use ring::rand::SystemRandom;
use stormglass_client::tls::certificate::{BACKDATED, CertificateInfo, certificates_in, pem_text, serial_number};
use stormglass_node::access::check_principal_name;
use stormglass_node::world::NodeId;
use x509_parser::prelude::{FromDer as _, X509Certificate};

const VALIDITY_MAX: Duration = Duration::from_secs(100 * 365 * 24 * 3_600);

/// A certificate and its private key, in PEM format.
#[non_exhaustive]
pub struct Issued {
    /// The certificate.
    pub certificate: String,
    /// The key.
    pub key: String,
}

/// A certificate authority with its key.
pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    expires: SystemTime,
}

impl Authority {
    /// Creates a self-signed authority.
    ///
    /// # Errors
    ///
    /// The validity is too long.
    pub fn create(valid_for: Duration) -> Result<Issued, String> {
        let key = new_key()?;
        // Old and new authorities are trusted side by side during a rotation, so their names must differ.
        let suffix: String = key.der_bytes().iter().rev().take(4).map(|byte| format!("{byte:02x}")).collect();
        let mut parameters = parameters(&format!("Stormglass CA {suffix}"), Vec::new(), valid_for)?;
        parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        Ok(Issued { certificate: parameters.self_signed(&key).map_err(text)?.pem(), key: key.serialize_pem() })
    }

    /// Loads the authority in `certificates` that `key` belongs to.
    ///
    /// # Errors
    ///
    /// A file is malformed, or no certificate has that key.
    pub fn load(certificates: &[u8], key: &[u8]) -> Result<Self, String> {
        let key = KeyPair::from_pem(&pem_text(key)?).map_err(|_| "the CA key is not an unencrypted PKCS #8 key")?;
        let has_key = |der: &[u8]| {
            X509Certificate::from_der(der)
                .is_ok_and(|(_, it)| it.public_key().subject_public_key.data == key.der_bytes())
        };
        let own = certificates_in(certificates)?.into_iter().find(|der| has_key(der));
        let own = own.ok_or("the CA key does not belong to the CA certificate")?;
        Ok(Self {
            expires: CertificateInfo::of(&own)?.expires,
            issuer: Issuer::from_ca_cert_der(&own, key).map_err(text)?,
        })
    }

    /// The end of its validity, after which most clients refuse what it has signed.
    pub fn expires(&self) -> SystemTime {
        self.expires
    }

    /// Issues a node's certificate. `hosts` are the names and addresses under which HTTP clients reach it, besides loopback.
    ///
    /// # Errors
    ///
    /// A host or the validity is invalid.
    pub fn issue_node(&self, node: NodeId, hosts: &[String], valid_for: Duration) -> Result<Issued, String> {
        let mut names = vec![node.to_string(), "localhost".into(), "127.0.0.1".into(), "::1".into()];
        for host in hosts {
            let host = host.trim_matches(['[', ']']).to_ascii_lowercase();
            if rustls::pki_types::ServerName::try_from(host.strip_prefix("*.").unwrap_or(&host)).is_err() {
                return Err(format!("invalid host `{host}`: expected a DNS name or an IP address, without a port"));
            }
            if host.parse::<NodeId>().is_ok_and(|other| other != node) {
                return Err(format!("invalid host `{host}`: it would let {node} act as the node of that name"));
            }
            if !names.contains(&host) {
                names.push(host);
            }
        }
        let usages = [ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        self.issue(parameters(&node.to_string(), names, valid_for)?, &usages)
    }

    /// Issues a principal's certificate.
    ///
    /// # Errors
    ///
    /// The name or the validity is invalid.
    pub fn issue_client(&self, name: &str, valid_for: Duration) -> Result<Issued, String> {
        check_principal_name(name)?;
        self.issue(parameters(name, Vec::new(), valid_for)?, &[ExtendedKeyUsagePurpose::ClientAuth])
    }

    fn issue(&self, mut parameters: CertificateParams, usages: &[ExtendedKeyUsagePurpose]) -> Result<Issued, String> {
        parameters.is_ca = IsCa::ExplicitNoCa;
        parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        parameters.extended_key_usages = usages.to_vec();
        parameters.use_authority_key_identifier_extension = true;
        let key = new_key()?;
        Ok(Issued {
            certificate: parameters.signed_by(&key, &self.issuer).map_err(text)?.pem(),
            key: key.serialize_pem(),
        })
    }
}

/// The library's default is P-384, with which a handshake takes several times as long.
fn new_key() -> Result<KeyPair, String> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(text)
}

fn parameters(name: &str, hosts: Vec<String>, valid_for: Duration) -> Result<CertificateParams, String> {
    if valid_for > VALIDITY_MAX {
        return Err("a certificate can be valid for at most 100 years".to_string());
    }
    let (mut parameters, now) = (CertificateParams::new(hosts).map_err(text)?, SystemTime::now());
    parameters.distinguished_name = DistinguishedName::new();
    parameters.distinguished_name.push(DnType::CommonName, name);
    let unique: [u8; 8] =
        ring::rand::generate(&SystemRandom::new()).map_err(|_| "the system has no randomness")?.expose();
    parameters.serial_number = Some(serial_number(now, &unique).into());
    parameters.not_before = time::OffsetDateTime::from(now - BACKDATED);
    parameters.not_after = time::OffsetDateTime::from(now + valid_for);
    Ok(parameters)
}

fn text(error: rcgen::Error) -> String {
    error.to_string()
}
