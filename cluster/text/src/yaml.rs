//! Limits the size and depth of YAML before it is parsed, and explains the parser's errors.
//! The depth is that of the parser's own tokens, so no string or comment can disguise it.

use std::mem::MaybeUninit;

/// The largest YAML text, in bytes.
pub const YAML_BYTES_MAX: usize = 1 << 20;

/// The deepest nesting of brackets and braces.
const YAML_DEPTH_MAX: usize = 128;

const NO_BREAK_SPACE: char = '\u{a0}';

/// Refuses a text that is too large or too deeply nested to parse quickly: the parser's time is quadratic in the depth.
///
/// # Errors
///
/// The message names the limit.
pub fn check_yaml(text: &str) -> Result<(), String> {
    if text.len() > YAML_BYTES_MAX {
        return Err(format!("the text is longer than {YAML_BYTES_MAX} bytes; check that it is the right file"));
    }
    if is_too_deep(text) {
        return Err(format!("brackets are nested more than {YAML_DEPTH_MAX} deep; a closing one may be missing"));
    }
    Ok(())
}

/// Scans up to the limit, the end or the first error, at which the parser will stop too.
#[expect(unsafe_code, reason = "serde_yaml's scanner has only the interface of the C library")]
fn is_too_deep(text: &str) -> bool {
    let mut parser = Box::new(MaybeUninit::<unsafe_libyaml::yaml_parser_t>::uninit());
    let mut token = MaybeUninit::<unsafe_libyaml::yaml_token_t>::uninit();
    let (parser, token) = (parser.as_mut_ptr(), token.as_mut_ptr());
    let mut depth = 0_usize;
    // SAFETY: the parser is initialized first, does not move, and is deleted before `text` can go. A token is read only after a
    // scan has written it, and is deleted once.
    unsafe {
        assert!(unsafe_libyaml::yaml_parser_initialize(parser).ok, "the scanner has its memory");
        unsafe_libyaml::yaml_parser_set_encoding(parser, unsafe_libyaml::YAML_UTF8_ENCODING);
        unsafe_libyaml::yaml_parser_set_input_string(parser, text.as_ptr(), text.len() as u64);
        while depth <= YAML_DEPTH_MAX && unsafe_libyaml::yaml_parser_scan(parser, token).ok {
            let kind = (*token).type_;
            unsafe_libyaml::yaml_token_delete(token);
            match kind {
                unsafe_libyaml::YAML_FLOW_SEQUENCE_START_TOKEN | unsafe_libyaml::YAML_FLOW_MAPPING_START_TOKEN => {
                    depth += 1
                }
                unsafe_libyaml::YAML_FLOW_SEQUENCE_END_TOKEN | unsafe_libyaml::YAML_FLOW_MAPPING_END_TOKEN => {
                    depth = depth.saturating_sub(1)
                }
                unsafe_libyaml::YAML_STREAM_END_TOKEN | unsafe_libyaml::YAML_NO_TOKEN => break,
                _ => {}
            }
        }
        unsafe_libyaml::yaml_parser_delete(parser);
    }
    depth > YAML_DEPTH_MAX
}

/// Converts a YAML error into a line number and an actionable message.
pub fn yaml_fault(text: &str, error: &serde_yaml::Error) -> (Option<usize>, String) {
    if let Some(line) = line_of_harmful_no_break_space(text) {
        let what =
            "this line contains a no-break space, often pasted from a web page; replace it with an ordinary space";
        return (Some(line), what.to_string());
    }
    let line = error.location().map(|location| location.line());
    let is_indented = |line: &&str| line.trim_start_matches(' ').starts_with('\t') && !line.trim().is_empty();
    let near = text.lines().enumerate().take(line.unwrap_or(usize::MAX).saturating_add(1));
    let message = error.to_string();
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

/// The first line with a no-break space where YAML needs an ordinary one: in the indentation, or after a colon, a dash or a comma.
fn line_of_harmful_no_break_space(text: &str) -> Option<usize> {
    let is_harmful = |line: &str| {
        let before_comment = line.split(" #").next().filter(|_| !line.trim_start_matches(' ').starts_with('#'));
        let before_space = before_comment.and_then(|code| code.split_once(NO_BREAK_SPACE));
        before_space
            .map(|(before, _)| before.trim_end())
            .is_some_and(|before| before.is_empty() || before.ends_with([':', '-', ',', '{', '[']))
    };
    text.lines().position(is_harmful).map(|index| index + 1)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn a_no_break_space_in_a_comment_or_in_prose_is_not_blamed() {
        let text = "# from the\u{a0}wiki:\u{a0}\nabout: ten\u{a0}ms # see:\u{a0}x\nnodes: [1]\n";
        let error = serde_yaml::from_str::<BTreeMap<String, String>>(text).expect_err("a list");
        assert_eq!(yaml_fault(text, &error).0, Some(3));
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
        for deep in [
            "[".repeat(200),
            "{a: ".repeat(200),
            "[\"]\", ".repeat(200),
            "[ # ]\n".repeat(200),
            "[\"\n ]\", ".repeat(200),
            "a".repeat(2 << 20),
        ] {
            assert!(check_yaml(&deep).is_err(), "{deep:.20}");
        }
        assert_eq!(check_yaml(&"a: [{ b: \"[\", c: it's }] # [\n".repeat(200)), Ok(()));
    }
}
