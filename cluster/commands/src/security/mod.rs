//! Certificates, principals, and the credential with which a command connects.
//!
//! ```text
//!   cert.rs   `stormglass cert`      access.rs   `stormglass access`      credentials.rs   --certs and --token-file
//! ```

pub(crate) mod access;
pub(crate) mod cert;
pub(crate) mod credentials;
