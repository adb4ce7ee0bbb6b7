//! Splits a statement into tokens, and drops its comments.
//! A token is a slice of the text with its quotes, so its first character tells its kind, and no string equals a keyword.

use super::malformed;
use crate::error::Result;

const PAIRS: [&str; 7] = ["<<", ">>", "<=", ">=", "<>", "!=", "||"];

pub(super) fn is_word(token: &str) -> bool {
    token.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_' || first == '$')
}

pub(super) fn is_number(token: &str) -> bool {
    token.strip_prefix('.').unwrap_or(token).starts_with(|first: char| first.is_ascii_digit())
}

/// The content of a token in these quotes. A doubled quote stands for one.
pub(super) fn unquote(token: &str, quote: &str) -> Option<String> {
    Some(token.strip_prefix(quote)?.strip_suffix(quote)?.replace(&quote.repeat(2), quote))
}

fn quoted_length(text: &str, quote: char) -> Result<usize> {
    let mut length = 0;
    while text[length..].starts_with(quote) {
        length += 2 + text[length + 1..].find(quote).ok_or_else(|| malformed("Unterminated quotation"))?;
    }
    Ok(length)
}

/// It includes any letters that follow, which makes the number invalid.
fn number_length(text: &str) -> usize {
    let continues =
        |pair: &&[u8]| matches!(pair, [b'e' | b'E', b'+' | b'-'] | [_, b'.']) || pair[1].is_ascii_alphanumeric();
    1 + text.as_bytes().windows(2).take_while(continues).count()
}

pub(super) fn tokenize(mut text: &str) -> Result<Vec<&str>> {
    let mut tokens = Vec::new();
    loop {
        text = text.trim_start();
        let Some(first) = text.chars().next() else { return Ok(tokens) };
        if text.starts_with("--") {
            text = text.split_once(['\n', '\r']).map_or("", |(_, rest)| rest);
        } else if let Some(comment) = text.strip_prefix("/*") {
            (_, text) = comment.split_once("*/").ok_or_else(|| malformed("Unterminated comment"))?;
        } else {
            let length = match first {
                '\'' | '"' => quoted_length(text, first)?,
                _ if is_word(text) => {
                    text.bytes().take_while(|byte| byte.is_ascii_alphanumeric() || b"_$".contains(byte)).count()
                }
                _ if is_number(text) => number_length(text),
                _ if PAIRS.iter().any(|pair| text.starts_with(pair)) => 2,
                _ => first.len_utf8(),
            };
            tokens.push(&text[..length]);
            text = &text[length..];
        }
    }
}
