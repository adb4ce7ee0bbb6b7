//! Canonical text for values, so that equal values compare equal however a client formatted them.
//!
//! ```text
//!   {:a 1, :b 2}   {:b 2, :a 1}      the same map: map entries and set elements are unordered
//!   [1 2]          (1 2)             the same sequence
//!   1   1N   +1                      the same number; also 1.0 and 1e0 in JSON, which has a single number type
//!   "1"            1                 different values: a string never equals a number
//! ```

use std::borrow::Cow;
use std::time::UNIX_EPOCH;

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{Dialect, Form, FormKind, WordKind, items};

/// A 32-bit hash of a text, for hash table lookups.
pub(crate) fn hash(kind: WordKind, text: &[u8]) -> u32 {
    xxh3_64_with_seed(text, kind as u64) as u32
}

/// Appends the canonical text of a form. Strings are quoted.
pub(crate) fn spell(text: &[u8], form: &Form, dialect: Dialect, into: &mut Vec<u8>) {
    match form.kind {
        FormKind::Missing | FormKind::Nil => {
            into.extend_from_slice(if dialect == Dialect::Json { b"null" } else { b"nil" })
        }
        FormKind::Small => into.extend_from_slice(form.begin.to_string().as_bytes()),
        FormKind::Decimal => into.extend_from_slice(number(form.text(text), dialect).as_bytes()),
        FormKind::Word(WordKind::String) | FormKind::Escaped => quote(&string(text, form), into),
        FormKind::Word(_) => into.extend_from_slice(form.text(text)),
        FormKind::Sequence => {
            let is_set = text[form.begin as usize] == b'#';
            let mut spelled = each(text, &items(text, *form, dialect), 1, dialect);
            if is_set {
                spelled.sort_unstable();
                spelled.dedup();
            }
            let (opens, closes): (&[u8], &[u8]) = if is_set { (b"#{", b"}") } else { (b"[", b"]") };
            enclose(opens, &spelled, closes, dialect, into);
        }
        FormKind::Map => {
            let mut spelled = each(text, &items(text, *form, dialect), 2, dialect);
            spelled.sort_unstable();
            enclose(b"{", &spelled, b"}", dialect, into);
        }
    }
}

/// The canonical text of each group of `together` forms.
fn each(text: &[u8], forms: &[Form], together: usize, dialect: Dialect) -> Vec<Vec<u8>> {
    let spelled = forms.chunks(together).map(|group| {
        let mut into = Vec::new();
        for (place, form) in group.iter().enumerate() {
            if place > 0 {
                into.push(if dialect == Dialect::Json { b':' } else { b' ' });
            }
            spell(text, form, dialect, &mut into);
        }
        into
    });
    spelled.collect()
}

fn enclose(opens: &[u8], spelled: &[Vec<u8>], closes: &[u8], dialect: Dialect, into: &mut Vec<u8>) {
    into.extend_from_slice(opens);
    for (place, one) in spelled.iter().enumerate() {
        if place > 0 {
            into.push(if dialect == Dialect::Json { b',' } else { b' ' });
        }
        into.extend_from_slice(one);
    }
    into.extend_from_slice(closes);
}

fn quote(string: &[u8], into: &mut Vec<u8>) {
    into.push(b'"');
    for &byte in string {
        if matches!(byte, b'"' | b'\\') {
            into.push(b'\\');
        }
        into.push(byte);
    }
    into.push(b'"');
}

/// The canonical text of a number.
pub(crate) fn number(token: &[u8], dialect: Dialect) -> String {
    let token = String::from_utf8_lossy(token);
    let digits = token.trim_start_matches('+').trim_end_matches('N');
    let (sign, digits) = digits.strip_prefix('-').map_or(("", digits), |digits| ("-", digits));
    if !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit()) {
        let digits = digits.trim_start_matches('0');
        return if digits.is_empty() { "0".to_string() } else { format!("{sign}{digits}") };
    }
    match format!("{sign}{digits}").parse::<f64>() {
        Ok(number) if !number.is_finite() => token.into_owned(),
        Ok(number) if dialect == Dialect::Json && number == 0.0 => "0".to_string(),
        Ok(number) if dialect == Dialect::Json => number.to_string(),
        Ok(number) => format!("{number:?}"),
        Err(_) => token.into_owned(),
    }
}

/// The unescaped bytes of a string.
pub(crate) fn string<'t>(text: &'t [u8], form: &Form) -> Cow<'t, [u8]> {
    let written = form.text(text);
    if form.kind != FormKind::Escaped {
        return written.into();
    }
    let mut rest = &written[1..written.len() - 1];
    let mut string = Vec::with_capacity(rest.len());
    while let Some(at) = memchr::memchr(b'\\', rest) {
        string.extend_from_slice(&rest[..at]);
        rest = &rest[at + 1..];
        let Some((&escaped, behind)) = rest.split_first() else { break };
        rest = behind;
        match escaped {
            b'n' => string.push(b'\n'),
            b't' => string.push(b'\t'),
            b'r' => string.push(b'\r'),
            b'b' => string.push(8),
            b'f' => string.push(12),
            b'u' => {
                let (character, length) = character(rest);
                string.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes());
                rest = &rest[length..];
            }
            other => string.push(other),
        }
    }
    string.extend_from_slice(rest);
    string.into()
}

/// Decodes the text after `\u`, which may be a surrogate pair. Returns the character and the number of bytes consumed.
fn character(text: &[u8]) -> (char, usize) {
    let unit = |at: usize| {
        let digits = text.get(at..at + 4).and_then(|digits| std::str::from_utf8(digits).ok());
        digits.and_then(|digits| u16::from_str_radix(digits, 16).ok())
    };
    let Some(first) = unit(0) else { return (char::REPLACEMENT_CHARACTER, 0) };
    let second = if text.get(4..6) == Some(b"\\u") { unit(6) } else { None };
    let mut both = char::decode_utf16([first].into_iter().chain(second));
    match both.next() {
        Some(Ok(character)) => (character, if character.len_utf16() == 2 { 10 } else { 4 }),
        _ => (char::REPLACEMENT_CHARACTER, 4),
    }
}

/// Parses fractional seconds or an RFC 3339 date into nanoseconds.
pub(super) fn seconds(text: &str) -> Option<u64> {
    if let Some((whole, fraction)) = text.split_once('.')
        && let Ok(whole) = whole.parse::<u64>()
        && fraction.bytes().all(|byte| byte.is_ascii_digit())
    {
        let nanos = fraction.bytes().chain(std::iter::repeat(b'0')).take(9);
        let nanos = nanos.fold(0, |nanos, digit| 10 * nanos + u64::from(digit - b'0'));
        return Some(whole.saturating_mul(1_000_000_000).saturating_add(nanos));
    }
    if let Ok(seconds) = text.parse::<f64>() {
        return (seconds.is_finite()).then_some((seconds.max(0.0) * 1e9) as u64);
    }
    let date = humantime::parse_rfc3339_weak(text.trim_end_matches("+00:00")).ok()?;
    u64::try_from(date.duration_since(UNIX_EPOCH).ok()?.as_nanos()).ok()
}

/// Formats a form for an error message, truncating it if it is long.
pub(crate) fn show(text: &[u8], form: &Form) -> String {
    match form.kind {
        FormKind::Missing => "nothing".to_string(),
        FormKind::Nil => "nil".to_string(),
        FormKind::Small => form.begin.to_string(),
        _ => {
            let shown = form.text(text);
            format!("`{}`", String::from_utf8_lossy(&shown[..shown.len().min(60)]).escape_debug())
        }
    }
}
