//! AWS Signature Version 4, with access keys whose secrets are stored nowhere.
//!
//! ```text
//!   access key id = the digest of one of a principal's tokens          secret = HMAC-SHA256(the cluster's key file, that digest)
//! ```
//!
//! A signature can only be checked with the secret itself, so a hash of it would not do. Derived secrets stay out of the metadata and
//! its backups, and revoking the token revokes the access key.

use std::fmt;
use std::path::Path;

use axum::http::HeaderMap;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use ring::digest::{SHA256, digest};
use ring::hmac;
use stormglass_dynamodb::{Error, ErrorKind};

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
const KEY_BYTES: std::ops::RangeInclusive<usize> = 32..=4096;
const SKEW_SECONDS_MAX: u64 = 15 * 60;

/// The key from which all secrets are derived. `Debug` does not show it.
#[derive(Clone)]
pub struct AccessKeys(hmac::Key);

impl fmt::Debug for AccessKeys {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("AccessKeys(..)")
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

impl AccessKeys {
    /// Reads a key file, ignoring whitespace around its content.
    ///
    /// # Errors
    ///
    /// It cannot be read, or is too short or too long.
    pub fn load(file: &Path) -> Result<Self, String> {
        use std::io::Read as _;
        let mut content = Vec::new();
        let read =
            std::fs::File::open(file).and_then(|file| file.take(2 * *KEY_BYTES.end() as u64).read_to_end(&mut content));
        read.map_err(|error| format!("cannot read the DynamoDB key {}: {error}", file.display()))?;
        let key = content.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&content).trim_ascii();
        if KEY_BYTES.contains(&key.len()) {
            Ok(Self(hmac::Key::new(hmac::HMAC_SHA256, key)))
        } else {
            Err(format!(
                "invalid DynamoDB key {}: expected 32 to 4096 random bytes, such as those of `openssl rand -hex 32`",
                file.display()
            ))
        }
    }

    /// The access key id and the secret of the token with this digest.
    pub fn of_token(&self, token_digest: &str) -> (String, String) {
        (token_digest.to_ascii_uppercase(), URL_SAFE_NO_PAD.encode(hmac::sign(&self.0, token_digest.as_bytes())))
    }
}

/// The access key id and the region that a request names, unchecked.
pub(crate) fn claimed_identity(headers: &HeaderMap) -> Option<(&str, &str)> {
    let (_, credential) = headers.get("authorization")?.to_str().ok()?.split_once("Credential=")?;
    let mut parts = credential.split('/');
    parts.next().zip(parts.nth(1))
}

/// `Date` may have HTTP's format, which is not the one that is signed.
fn basic_date(date: &str) -> String {
    let parsed = jiff::fmt::rfc2822::DateTimeParser::new().parse_timestamp(date);
    parsed.map_or_else(|_| date.to_string(), |time| time.strftime("%Y%m%dT%H%M%SZ").to_string())
}

/// The parameters, uniformly encoded and sorted.
fn canonical_query(query: &str) -> String {
    const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
    let encode = |text| percent_encode(&percent_decode_str(text).collect::<Vec<_>>(), ENCODED).to_string();
    let pairs = query.split('&').filter(|pair| !pair.is_empty()).map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let mut pairs: Vec<_> = pairs.map(|(name, value)| [encode(name), encode(value)]).collect();
    pairs.sort();
    pairs.iter().map(|pair| pair.join("=")).collect::<Vec<_>>().join("&")
}

/// The `Authorization` header of a request.
#[derive(Debug)]
pub(crate) struct Signature<'h> {
    headers: &'h HeaderMap,
    key_id: &'h str,
    /// The day, the region, the service and `aws4_request`.
    scope: &'h str,
    signed_headers: &'h str,
    signature: &'h str,
    /// In the basic format of ISO 8601.
    date: String,
}

impl<'h> Signature<'h> {
    pub(crate) fn of(headers: &'h HeaderMap) -> Result<Self, Error> {
        let header = |name| headers.get(name).and_then(|value| value.to_str().ok());
        let missing = || Error::new(ErrorKind::MissingAuthenticationToken, "Request is missing Authentication Token");
        let fields = header("authorization").and_then(|value| value.strip_prefix(ALGORITHM)).ok_or_else(missing)?;
        let incomplete =
            |what: &str| Error::new(ErrorKind::IncompleteSignature, format!("Authorization header requires {what}."));
        let field = |name: &str| {
            let value = fields.split(',').find_map(|field| field.trim().strip_prefix(name)?.strip_prefix('='));
            value.ok_or_else(|| incomplete(&format!("'{name}' parameter")))
        };
        let (key_id, scope) =
            field("Credential")?.split_once('/').ok_or_else(|| incomplete("a scope in its 'Credential'"))?;
        let signed_headers = field("SignedHeaders")?;
        let signature = field("Signature")?;
        if !["host", "x-amz-target"].iter().all(|needed| signed_headers.split(';').any(|name| name == *needed)) {
            return Err(incomplete("'host' and 'x-amz-target' among its 'SignedHeaders'"));
        }
        let date = header("x-amz-date").map(str::to_string).or_else(|| header("date").map(basic_date));
        let date = date.ok_or_else(|| incomplete("existence of a 'X-Amz-Date' header"))?;
        Ok(Self { headers, key_id, scope, signed_headers, signature, date })
    }

    /// The digest of the token that it claims; `None` for an access key of another system.
    pub(crate) fn token_digest(&self) -> Option<String> {
        let is_digest = self.key_id.len() == 64 && self.key_id.bytes().all(|byte| byte.is_ascii_hexdigit());
        is_digest.then(|| self.key_id.to_ascii_lowercase())
    }

    /// Checks a `POST /` with this query string and body.
    pub(crate) fn verify(&self, keys: &AccessKeys, query: &str, body: &[u8], now_seconds: i64) -> Result<(), Error> {
        let invalid = |reason: String| Error::new(ErrorKind::InvalidSignature, reason);
        let signed = jiff::fmt::strtime::parse("%Y%m%dT%H%M%SZ%z", format!("{}+0000", self.date))
            .and_then(|time| time.to_timestamp());
        if !signed.is_ok_and(|signed| signed.as_second().abs_diff(now_seconds) <= SKEW_SECONDS_MAX) {
            return Err(invalid(format!(
                "Signature expired: {:.20} is more than 15 minutes from the node's time",
                self.date
            )));
        }
        if !matches!(self.scope.split('/').collect::<Vec<_>>()[..], [day, _, "dynamodb", "aws4_request"] if self.date.get(..8) == Some(day))
        {
            return Err(invalid(
                "Credential should be scoped to the day of the request, and to the service 'dynamodb'.".to_string(),
            ));
        }
        let (_, secret) = keys.of_token(&self.token_digest().unwrap_or_default());
        let given =
            (0..self.signature.len()).step_by(2).map(|at| u8::from_str_radix(self.signature.get(at..at + 2)?, 16).ok());
        let (key, text) = self.signed_text(&secret, query, body);
        let mismatch = "The request signature we calculated does not match the signature you provided. \
                        Check your AWS Secret Access Key and signing method.";
        hmac::verify(&key, text.as_bytes(), &given.collect::<Option<Vec<_>>>().unwrap_or_default())
            .map_err(|_| invalid(mismatch.to_string()))
    }

    /// The signing key, and the string to sign.
    fn signed_text(&self, secret: &str, query: &str, body: &[u8]) -> (hmac::Key, String) {
        let line = |name: &str| {
            let values = self.headers.get_all(name).iter().map(|value| {
                String::from_utf8_lossy(value.as_bytes()).split_ascii_whitespace().collect::<Vec<_>>().join(" ")
            });
            format!("{name}:{}\n", values.collect::<Vec<_>>().join(","))
        };
        let sha256 = |bytes: &[u8]| hex(digest(&SHA256, bytes).as_ref());
        let lines = String::from_iter(self.signed_headers.split(';').take(100).map(line));
        let query = canonical_query(query);
        let canonical = format!("POST\n/\n{query}\n{lines}\n{}\n{}", self.signed_headers, sha256(body));
        let key = |bytes: &[u8]| hmac::Key::new(hmac::HMAC_SHA256, bytes);
        let derive = |before: hmac::Key, part: &str| key(hmac::sign(&before, part.as_bytes()).as_ref());
        let signing = self.scope.split('/').fold(key(format!("AWS4{secret}").as_bytes()), derive);
        (signing, format!("{ALGORITHM}\n{}\n{}\n{}", self.date, self.scope, sha256(canonical.as_bytes())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_query_and_the_date_are_signed_in_their_canonical_forms() {
        assert_eq!(canonical_query("b=%7e%2f&a-b=x:y&a&&b=1"), "a=&a-b=x%3Ay&b=1&b=~%2F");
        for date in ["Sun, 06 Nov 1994 08:49:37 GMT", "19941106T084937Z"] {
            assert_eq!(basic_date(date), "19941106T084937Z");
        }
    }
}
