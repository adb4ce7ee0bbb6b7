//! Encoding and decoding of keys and values for the command line.
//!
//! ```text
//!   get      pipe, file   the bytes as they are, nothing added
//!            terminal     control characters escaped, which could move the cursor or type commands; one line end
//!   --json   text         "value": "..."
//!            bytes        "value": "\\xff..." for display, plus the exact "value_base64": "/w=="
//!   KEY      as typed; base64 with --key-base64
//! ```

use std::io::{self, IsTerminal, Write};

use bytes::Bytes;
use stormglass_server::parse::base64;
use stormglass_server::render::readable;

use crate::error::Failed;
use crate::output::harmless;

/// Parses and validates a key argument.
pub(crate) fn checked_key(text: &str, is_base64: bool) -> Result<Bytes, Failed> {
    let key = typed_key(text, is_base64)?;
    stormglass_node::limits::check_key(&key)?;
    Ok(key)
}

/// Decodes a key argument.
pub(crate) fn typed_key(text: &str, is_base64: bool) -> Result<Bytes, Failed> {
    if !is_base64 {
        return Ok(Bytes::from(text.to_string()));
    }
    base64(text).map_err(|error| {
        Failed::usage(format!(
            "--key-base64: `{text}` is not base64 ({error}): copy it from key_base64 in --json output"
        ))
    })
}

/// Writes a value to standard output: its exact bytes, unless the output is a terminal.
pub(crate) fn write_value(value: &[u8]) -> Result<(), Failed> {
    let mut out = io::stdout().lock();
    let written = if out.is_terminal() { out.write_all(&for_terminal(value)) } else { out.write_all(value) };
    match written.and_then(|()| out.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failed::environment(format!("cannot write the value to standard output: {error}")))
        }
        _ => Ok(()),
    }
}

/// Escapes a value for a terminal and ends it with a newline.
fn for_terminal(value: &[u8]) -> Vec<u8> {
    let mut text = String::with_capacity(value.len() + 1);
    for chunk in value.utf8_chunks() {
        text.push_str(&harmless(chunk.valid()));
        text.push_str(&chunk.invalid().escape_ascii().to_string());
    }
    if !text.ends_with('\n') {
        text.push('\n');
    }
    text.into_bytes()
}

/// Formats a scan row as one line. Line breaks are escaped, as are tabs in the key.
pub(crate) fn row_text(key: &[u8], value: &[u8]) -> String {
    let on_one_line = |text: String| text.replace('\r', "\\r").replace('\n', "\\n");
    format!("{}\t{}", on_one_line(readable(key)).replace('\t', "\\t"), on_one_line(readable(value)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_gets_no_control_sequence_and_one_line_end() {
        assert_eq!(for_terminal(b"plain\n"), b"plain\n");
        assert_eq!(for_terminal("two\nlines\tä".as_bytes()), "two\nlines\tä\n".as_bytes());
        assert_eq!(for_terminal(b"\x1b]0;title\x07\r\xff\xc2\x9b2J"), b"\\u001b]0;title\\u0007\\u000d\\xff\\u009b2J\n");
        assert_eq!(harmless("a\u{202e}b"), "a\\u202eb");
    }

    #[test]
    fn a_key_in_base64_is_read_with_and_without_padding() {
        for text in ["/w==", "/w"] {
            assert_eq!(typed_key(text, true).unwrap(), &b"\xff"[..]);
        }
        assert!(typed_key("not base64!", true).is_err());
        assert_eq!(typed_key("/w==", false).unwrap(), &b"/w=="[..]);
    }

    #[test]
    fn a_row_stays_on_its_line() {
        assert_eq!(row_text(b"a\tb", b"c\td\ne"), "a\\tb\tc\td\\ne");
    }
}
