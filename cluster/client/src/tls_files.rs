//! Where a process has its certificates.
//! A node's configuration names them too, so this type needs no feature.

use std::path::{Path, PathBuf};

/// The paths of PEM files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TlsFiles {
    /// The trusted certificate authorities.
    pub ca: PathBuf,
    /// The own certificate, followed by any intermediate ones.
    pub certificate: PathBuf,
    /// Its private key.
    pub key: PathBuf,
}

impl TlsFiles {
    /// The files in a directory, named as in a Kubernetes TLS secret.
    pub fn in_directory(directory: &Path) -> Self {
        Self { ca: directory.join("ca.crt"), certificate: directory.join("tls.crt"), key: directory.join("tls.key") }
    }
}
