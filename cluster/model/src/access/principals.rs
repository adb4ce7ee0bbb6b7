//! The principals that the cluster metadata stores, under `principal/NAME`.
//!
//! A client certificate whose common name is `NAME` authenticates as that principal, and so does each of its tokens.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use stormglass_world::NodeId;

use super::Grants;

/// The longest common name that X.509 allows.
const NAME_BYTES_MAX: usize = 64;

/// The length of a token's id.
const ID_BYTES: usize = 12;

/// A user or an application.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Principal {
    /// What it may do.
    pub grants: Grants,
    /// Its bearer tokens, by the hexadecimal SHA-256 digest of each.
    pub tokens: BTreeMap<String, Token>,
    /// The metadata index that last changed it; 0 for a new one.
    pub index: u64,
}

/// What is stored about a token besides its digest.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Token {
    /// When it was created, in microseconds since 1970.
    pub created_micros: u64,
    /// When it expires, if ever.
    pub expires_micros: Option<u64>,
}

impl Token {
    /// A token with these times.
    pub fn new(created_micros: u64, expires_micros: Option<u64>) -> Self {
        Self { created_micros, expires_micros }
    }

    /// The start of a digest, by which operators and logs name a token.
    pub fn id(digest: &str) -> &str {
        digest.get(..ID_BYTES).unwrap_or(digest)
    }
}

/// Checks a principal's name. A node's name is refused, so that no client certificate looks like a node's.
pub fn check_principal_name(name: &str) -> Result<(), String> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-@".contains(&byte);
    let starts_well = name.starts_with(|letter: char| letter.is_ascii_alphanumeric());
    if !(starts_well && name.len() <= NAME_BYTES_MAX && name.bytes().all(is_allowed)) {
        return Err(format!(
            "invalid principal `{name}`: expected up to {NAME_BYTES_MAX} letters, digits and . _ - @, starting with a letter or digit"
        ));
    }
    match name.parse::<NodeId>().is_ok() || ["node", "anonymous"].contains(&name) {
        true => Err(format!("invalid principal `{name}`: the name is reserved")),
        false => Ok(()),
    }
}

/// All principals, indexed for authentication.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Principals {
    by_name: BTreeMap<String, Arc<Named>>,
    by_digest: BTreeMap<String, (Token, Arc<Named>)>,
    /// When each name of a principal or a node was last dropped or removed, in microseconds since 1970.
    revocations: BTreeMap<String, u64>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Named {
    pub(super) name: String,
    pub(super) grants: Grants,
}

impl FromIterator<(String, Principal)> for Principals {
    fn from_iter<I: IntoIterator<Item = (String, Principal)>>(principals: I) -> Self {
        let mut all = Self::default();
        for (name, Principal { grants, tokens, .. }) in principals {
            let named = Arc::new(Named { name: name.clone(), grants });
            all.by_digest.extend(tokens.into_iter().map(|(digest, token)| (digest, (token, named.clone()))));
            all.by_name.insert(name, named);
        }
        all
    }
}

impl Principals {
    pub fn count(&self) -> usize {
        self.by_name.len()
    }

    pub fn with_revocations(self, revocations: BTreeMap<String, u64>) -> Self {
        Self { revocations, ..self }
    }

    /// Whether a certificate for this principal or node is from before the name was dropped or removed.
    pub fn is_revoked(&self, name: &str, issued_micros: u64) -> bool {
        self.revocations.get(name).is_some_and(|revoked_micros| issued_micros <= *revoked_micros)
    }

    pub(super) fn named(&self, name: &str) -> Option<&Arc<Named>> {
        self.by_name.get(name)
    }

    pub(super) fn with_token(&self, digest: &str) -> Option<&(Token, Arc<Named>)> {
        self.by_digest.get(digest)
    }
}
