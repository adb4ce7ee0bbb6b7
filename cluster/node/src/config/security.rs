//! The `security:` section of `node.yaml`.
//!
//! ```yaml
//! security:
//!   certs: certs/n1              # a directory with ca.crt, tls.crt and tls.key; or `ca`, `certificate` and `key`
//!   mode: enforced               # enforced | permissive                                  (default enforced)
//!   admin_certificates: [root]   # common names of the administrators' certificates       (default [root])
//!   revocation_timeout: 15m      # how long a node that is cut off trusts its principals  (default 15m)
//!   audit_log: audit.jsonl       #                                                        (default: the node's log)
//! ```

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::Deserialize;
use stormglass_client::TlsFiles;

use super::parse_duration;
use crate::access::{Policy, check_principal_name};

/// An election must fit in the timeout, or each one would interrupt all clients.
const REVOCATION_TIMEOUT_MIN: Duration = Duration::from_secs(5);

pub(super) const KEYS: [&str; 8] =
    ["certs", "ca", "certificate", "key", "mode", "admin_certificates", "revocation_timeout", "audit_log"];

/// A validated `security:` section.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct SecurityConfig {
    /// The node's certificates.
    pub files: TlsFiles,
    /// How it authenticates.
    pub policy: Policy,
    /// The audit log; `None` for the node's log.
    pub audit_log: Option<PathBuf>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, expecting = "keys such as `certs: DIR`")]
pub(super) struct RawSecurity {
    pub(super) certs: Option<PathBuf>,
    pub(super) ca: Option<PathBuf>,
    pub(super) certificate: Option<PathBuf>,
    pub(super) key: Option<PathBuf>,
    pub(super) mode: Option<String>,
    pub(super) admin_certificates: Option<Vec<String>>,
    pub(super) revocation_timeout: Option<String>,
    pub(super) audit_log: Option<PathBuf>,
}

impl RawSecurity {
    /// Paths are relative to `folder`. An error names the key.
    pub(super) fn validate(self, folder: &Path) -> Result<SecurityConfig, (&'static str, String)> {
        let usual = self.certs.as_deref().map(TlsFiles::in_directory);
        let path = |given: Option<PathBuf>, of_usual: fn(&TlsFiles) -> &PathBuf| {
            let missing = || ("security", "set `certs`, or all of `ca`, `certificate` and `key`".to_string());
            given.or_else(|| usual.as_ref().map(of_usual).cloned()).map(|path| folder.join(path)).ok_or_else(missing)
        };
        let files = TlsFiles {
            ca: path(self.ca, |usual| &usual.ca)?,
            certificate: path(self.certificate, |usual| &usual.certificate)?,
            key: path(self.key, |usual| &usual.key)?,
        };
        let is_permissive = match self.mode.as_deref() {
            None | Some("enforced") => false,
            Some("permissive") => true,
            Some(other) => return Err(("mode", format!("invalid mode `{other}`: expected enforced or permissive"))),
        };
        let mut policy = Policy::default();
        policy.is_permissive = is_permissive;
        if let Some(names) = self.admin_certificates {
            names.iter().try_for_each(|name| check_principal_name(name)).map_err(|why| ("admin_certificates", why))?;
            policy.admin_certificates = names.into_iter().collect();
        }
        if let Some(text) = self.revocation_timeout {
            policy.revocation_timeout = parse_duration(&text).map_err(|reason| ("revocation_timeout", reason))?;
            if policy.revocation_timeout < REVOCATION_TIMEOUT_MIN {
                return Err(("revocation_timeout", format!("the minimum is {REVOCATION_TIMEOUT_MIN:?}")));
            }
        }
        Ok(SecurityConfig { files, policy, audit_log: self.audit_log.map(|path| folder.join(path)) })
    }
}
