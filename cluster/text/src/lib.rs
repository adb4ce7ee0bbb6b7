//! Decodes user-edited text files: handles byte-order marks and any line ending, and diagnoses encodings other than UTF-8. Node
//! configuration, scenarios and all other YAML files are read through this crate, which has no modules.

/// Decodes a file as UTF-8 and strips the byte-order mark.
///
/// # Errors
///
/// The file is not UTF-8. The message names the encoding, if it can be detected, and the fix.
pub fn decode(bytes: Vec<u8>) -> Result<String, String> {
    let is_utf_16 = match bytes.as_slice() {
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => true,
        // In UTF-16 without a BOM, every second byte of ASCII text is 0.
        [a, 0, b, 0, ..] | [0, a, 0, b, ..] => *a != 0 && *b != 0,
        _ => false,
    };
    if is_utf_16 {
        return Err("the file is encoded in UTF-16; save it as UTF-8".to_string());
    }
    let text = String::from_utf8(bytes).map_err(|error| {
        let good = error.utf8_error().valid_up_to();
        let line = error.as_bytes()[..good].iter().filter(|&&byte| byte == b'\n').count() + 1;
        format!("line {line} is not UTF-8 and may be in another encoding, such as Latin-1; save the file as UTF-8")
    })?;
    Ok(without_mark(&text).to_string())
}

/// Strips a leading byte-order mark.
pub fn without_mark(text: &str) -> &str {
    text.strip_prefix('\u{feff}').unwrap_or(text)
}

/// The largest YAML text, in bytes.
pub const YAML_BYTES_MAX: usize = 1 << 20;

/// The deepest nesting of brackets and braces.
const YAML_DEPTH_MAX: usize = 128;

/// Refuses a text that is too large or too deeply nested to parse quickly: the parser's time is quadratic in the depth.
///
/// # Errors
///
/// The message names the limit.
pub fn check_yaml(text: &str) -> Result<(), String> {
    if text.len() > YAML_BYTES_MAX {
        return Err(format!("the text is longer than {YAML_BYTES_MAX} bytes; check that it is the right file"));
    }
    let mut depth = 0_usize;
    let mut quote = None;
    let mut previous = ' ';
    for letter in text.chars() {
        // Brackets in quotes and comments do not count.
        match (letter, quote) {
            ('[' | '{', None) => depth += 1,
            (']' | '}', None) => depth = depth.saturating_sub(1),
            ('"' | '\'', None) if previous.is_whitespace() || "[{,:".contains(previous) => quote = Some(letter),
            ('#', None) if previous.is_whitespace() => quote = Some('\n'),
            ('\n', _) => quote = None,
            (_, Some(end)) if letter == end && !(end == '"' && previous == '\\') => quote = None,
            _ => {}
        }
        if depth > YAML_DEPTH_MAX {
            return Err(format!("brackets are nested more than {YAML_DEPTH_MAX} deep; a closing one may be missing"));
        }
        previous = letter;
    }
    Ok(())
}

/// Converts a YAML error into a line number and an actionable message.
pub fn yaml_fault(text: &str, error: &serde_yaml::Error) -> (Option<usize>, String) {
    let line = error.location().map(|location| location.line());
    let is_indented = |line: &&str| line.trim_start_matches(' ').starts_with('\t') && !line.trim().is_empty();
    let near = text.lines().enumerate().take(line.unwrap_or(usize::MAX).saturating_add(1));
    let message = error.to_string();
    if let Some(index) = text.lines().position(|line| line.contains('\u{a0}')) {
        let what =
            "this line contains a no-break space, often pasted from a web page; replace it with an ordinary space";
        return (Some(index + 1), what.to_string());
    }
    // The parser reports where it gave up, which may be the line after the tab.
    match near.filter(|(_, line)| is_indented(line)).last() {
        Some((index, _))
            if ["tab", "cannot start any token", "expected"].iter().any(|words| message.contains(words)) =>
        {
            (Some(index + 1), "a tab indents this line; YAML requires spaces".to_string())
        }
        _ => (line, message),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn a_byte_order_mark_is_stripped_and_other_encodings_are_reported() {
        assert_eq!(decode(b"\xef\xbb\xbfnode: n1\r\n".to_vec()).as_deref(), Ok("node: n1\r\n"));
        let utf_16: Vec<u8> = "\u{feff}node: n1".encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [utf_16.clone(), utf_16[2..].to_vec(), "node".encode_utf16().flat_map(u16::to_be_bytes).collect()]
        {
            assert!(decode(bytes).is_err_and(|why| why.contains("UTF-16")));
        }
        let latin = decode(b"a: 1\nname: M\xfcller\n".to_vec()).expect_err("Latin-1");
        assert!(latin.contains("line 2") && latin.contains("save the file as UTF-8"), "{latin}");
        assert_eq!(decode(Vec::new()).as_deref(), Ok(""));
    }

    #[test]
    fn a_tab_is_called_a_tab() {
        let text = "node: n1\nnodes:\n\tn1: 127.0.0.1:1\n";
        let error = serde_yaml::from_str::<serde_yaml::Value>(text).expect_err("a tab");
        let (line, message) = yaml_fault(text, &error);
        assert!(line == Some(3) && message.contains("a tab"), "{line:?} {message}");
        let text = "node:\u{a0}n1\ndata: x\n";
        let error = serde_yaml::from_str::<BTreeMap<String, String>>(text).expect_err("not a map");
        assert!(yaml_fault(text, &error).1.contains("no-break space"));
    }

    #[test]
    fn yaml_is_limited_in_size_and_depth() {
        for deep in
            ["[".repeat(200), "{a: ".repeat(200), "[\"]\", ".repeat(200), "[ # ]\n".repeat(200), "a".repeat(2 << 20)]
        {
            assert!(check_yaml(&deep).is_err(), "{deep:.20}");
        }
        assert_eq!(check_yaml(&"a: [{ b: \"[\", c: it's }] # [\n".repeat(200)), Ok(()));
    }
}
