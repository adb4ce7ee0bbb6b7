//! Bearer tokens: `sg_` and 256 random bits.
//!
//! Only the SHA-256 digest is stored. A slow password hash would add nothing, because a token cannot be guessed.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::digest::{SHA256, digest};
use ring::rand::{SystemRandom, generate};

const PREFIX: &str = "sg_";
const LENGTH: usize = PREFIX.len() + 43;

/// A token. `Debug` does not show it.
#[derive(Clone)]
pub struct BearerToken(String);

impl fmt::Debug for BearerToken {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("BearerToken(..)")
    }
}

impl BearerToken {
    /// A new token.
    pub fn generate() -> Self {
        let random: [u8; 32] = generate(&SystemRandom::new()).expect("the kernel provides randomness").expose();
        Self(format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(random)))
    }

    /// Reads a token, ignoring whitespace around it.
    ///
    /// # Errors
    ///
    /// The text is no token. The message does not quote it.
    pub fn parse(text: &str) -> Result<Self, String> {
        let text = text.trim();
        match text.len() == LENGTH && text.starts_with(PREFIX) && text.bytes().all(|byte| byte.is_ascii_graphic()) {
            true => Ok(Self(text.to_string())),
            false => Err(format!("malformed token: expected {LENGTH} characters that start with {PREFIX}")),
        }
    }

    /// The secret itself.
    pub fn reveal(&self) -> &str {
        &self.0
    }

    /// Its SHA-256 digest in hexadecimal.
    pub fn digest(&self) -> String {
        let digit = |nibble: u8| char::from(b"0123456789abcdef"[usize::from(nibble)]);
        digest(&SHA256, self.0.as_bytes())
            .as_ref()
            .iter()
            .flat_map(|byte| [digit(byte >> 4), digit(byte & 15)])
            .collect()
    }
}
