//! The keys and values of the workloads.
//!
//! Values are unique (`v17`), and are stored with their length (`v17:100`) and padded to it.

use bytes::Bytes;
use engine::world::Rng;

use super::documents;

/// The padding character, which never occurs in a value's name or length.
const PADDING: char = '.';

/// How many bytes of an unrecognized value are shown.
const VALUE_NAME_BYTES_MAX: usize = 24;

/// The name of a key.
pub fn key_name(key: u32) -> String {
    format!("k{key}")
}

pub(crate) fn value_name(number: u64) -> String {
    format!("v{number}")
}

/// A value's bytes: its name, its length, and padding up to that length, so that truncation is detectable.
pub(crate) fn stored_value(number: u64, length: usize, compressible: bool) -> Bytes {
    let mut value = format!("{}:{length}", value_name(number)).into_bytes();
    assert!(value.len() <= length, "validation makes every value large enough for its name and length");
    let padding = length - value.len();
    if compressible {
        value.resize(length, PADDING as u8);
    } else {
        value.extend(noise(&value_name(number), padding));
    }
    Bytes::from(value)
}

/// Incompressible padding: one padding character, then random letters seeded by the value's name.
fn noise(name: &str, length: usize) -> Vec<u8> {
    let mut rng = Rng::from_seed(u64::from(crc32fast::hash(name.as_bytes())));
    let letters = std::iter::repeat_with(|| rng.next_u64().to_le_bytes()).flatten().map(|byte| b'a' + byte % 26);
    std::iter::once(PADDING as u8).chain(letters).take(length).collect()
}

/// The name of a stored value. Corrupt or truncated bytes yield a description instead, which matches no write.
pub(crate) fn value_text(value: &[u8]) -> String {
    if let Some(name) = value.starts_with(b"{").then(|| documents::name_in(value)).flatten() {
        return name;
    }
    let (head, padding) = value.split_at(value.iter().position(|byte| *byte == PADDING as u8).unwrap_or(value.len()));
    // No early exit, so that the compiler can vectorize the loop.
    let is_blank = padding.iter().fold(true, |is_blank, byte| is_blank & (*byte == PADDING as u8));
    let is_padded = |name: &str| is_blank || padding == noise(name, padding.len());
    match std::str::from_utf8(head).ok().and_then(|text| text.rsplit_once(':')) {
        Some((name, length)) if length.parse() == Ok(value.len()) && is_padded(name) => name.to_string(),
        _ => {
            let beginning = value[..value.len().min(VALUE_NAME_BYTES_MAX)].escape_ascii();
            format!("{beginning}... ({} bytes, crc {:08x})", value.len(), crc32fast::hash(value))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_its_name_only_while_it_is_whole() {
        for compressible in [true, false] {
            let value = stored_value(17, 100, compressible);
            assert_eq!(value_text(&value), "v17");
            let spoilt = [&value[..99], b"!"].concat();
            for wrong in [&value[..99], &spoilt, &value[..3], b"", b"\xff\xfe", b"v17"] {
                assert_ne!(value_text(wrong), "v17", "{} bytes were mistaken for the value", wrong.len());
            }
        }
    }
}
