//! Reads PEM files, and the fields of a certificate that decide whose it is.
//! Nothing here verifies a signature.

use std::net::IpAddr;
use std::time::{Duration, SystemTime};

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use stormglass_world::NodeId;
use x509_parser::prelude::{FromDer as _, GeneralName, X509Certificate};

/// Certificates are backdated, for machines whose clocks are behind.
pub const BACKDATED: Duration = Duration::from_secs(3_600);

/// Begins a serial number that has the time of issue, which tells a new certificate from one that was revoked a moment earlier.
const SERIAL_PREFIX: &[u8] = b"SG";

/// The serial number of a certificate that is issued now. `unique` is random.
pub fn serial_number(now: SystemTime, unique: &[u8]) -> Vec<u8> {
    let micros = now.duration_since(SystemTime::UNIX_EPOCH).map_or(0, |since| since.as_micros() as u64);
    [SERIAL_PREFIX, &micros.to_be_bytes(), unique].concat()
}

fn issue_time(serial: &[u8], not_before_seconds: i64) -> u64 {
    let not_before_seconds = u64::try_from(not_before_seconds).unwrap_or(0);
    let stated = serial.strip_prefix(SERIAL_PREFIX).and_then(<[u8]>::first_chunk).copied().map(u64::from_be_bytes);
    // Another authority's serial number may have the prefix by chance.
    let is_plausible = |micros: &u64| micros / 1_000_000 == not_before_seconds + BACKDATED.as_secs();
    stated.filter(is_plausible).unwrap_or(not_before_seconds.saturating_mul(1_000_000))
}

/// What a certificate says about its holder.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct CertificateInfo {
    /// The subject's common name; empty unless it has exactly one.
    pub name: String,
    /// Its DNS names, in lower case, and its IP addresses.
    pub hosts: Vec<String>,
    /// When it was issued, in microseconds since 1970. Unless `stormglass cert` has issued it, that is the start of its validity.
    pub issued_micros: u64,
    /// The end of its validity.
    pub expires: SystemTime,
    /// Whether it may sign certificates.
    pub is_authority: bool,
}

impl CertificateInfo {
    /// Describes each certificate in a PEM file.
    ///
    /// # Errors
    ///
    /// The file has no certificate, or a malformed one.
    pub fn all_in(pem: &[u8]) -> Result<Vec<Self>, String> {
        certificates_in(pem)?.iter().map(Self::of).collect()
    }

    /// Describes one certificate.
    pub fn of(der: &CertificateDer<'_>) -> Result<Self, String> {
        let (_, parsed) = X509Certificate::from_der(der).map_err(|error| format!("malformed certificate: {error}"))?;
        let names: Vec<_> = parsed.subject().iter_common_name().collect();
        let name = if let [only] = names[..] { only.as_str().unwrap_or_default() } else { "" };
        let host = |name: &GeneralName<'_>| match *name {
            GeneralName::DNSName(name) => Some(name.to_ascii_lowercase()),
            GeneralName::IPAddress(bytes) => (<[u8; 4]>::try_from(bytes).map(IpAddr::from))
                .or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from))
                .ok()
                .map(|address| address.to_string()),
            _ => None,
        };
        let alternatives = parsed.subject_alternative_name().ok().flatten();
        let seconds = u64::try_from(parsed.validity().not_after.timestamp()).unwrap_or(0);
        Ok(Self {
            name: name.to_string(),
            hosts: alternatives.iter().flat_map(|names| &names.value.general_names).filter_map(host).collect(),
            issued_micros: issue_time(parsed.raw_serial(), parsed.validity().not_before.timestamp()),
            expires: SystemTime::UNIX_EPOCH + Duration::from_secs(seconds),
            is_authority: parsed.is_ca(),
        })
    }

    /// The nodes among its DNS names.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.hosts.iter().filter_map(|host| host.parse().ok())
    }

    /// Whether one of its names is `host`, which is in lower case, or is a wildcard for it.
    pub fn names_host(&self, host: &str) -> bool {
        let parent = host.split_once('.').map(|(_, parent)| parent);
        self.hosts.iter().any(|name| name == host || name.strip_prefix("*.").is_some_and(|rest| Some(rest) == parent))
    }
}

/// The text of a PEM file, whatever encoding and line ends an editor saved it with.
pub fn pem_text(bytes: &[u8]) -> Result<String, String> {
    let text = stormglass_text::decode(bytes.to_vec()).map_err(|_| "not a PEM file".to_string())?;
    let lines = stormglass_text::without_mark(&text).split(['\r', '\n']).map(str::trim);
    // Concatenated files may lack a newline, or have a byte order mark, between them.
    Ok(lines.collect::<Vec<_>>().join("\n").replace('\u{feff}', "").replace("----------", "-----\n-----") + "\n")
}

/// The certificates in a PEM file; at least one.
pub fn certificates_in(pem: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let text = pem_text(pem)?;
    match CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<Vec<_>, _>>() {
        Ok(all) if all.is_empty() => Err("no certificate found: expected -----BEGIN CERTIFICATE-----".to_string()),
        Ok(all) => Ok(all),
        Err(_) => Err("malformed or incomplete PEM".to_string()),
    }
}
