//! Finds a piece of Rust code in a file by its tokens. Whitespace, comments and commas do not count, so `rustfmt` and edits to comments
//! do not move a match.

use std::ops::Range;

use proc_macro2::{Span, TokenStream, TokenTree};

/// A source text and the byte ranges of its tokens.
pub(super) struct Tokens<'a> {
    text: &'a str,
    ranges: Vec<Range<usize>>,
}

impl<'a> Tokens<'a> {
    /// Fails if `text` has unbalanced brackets or an unterminated literal.
    pub(super) fn of(text: &'a str) -> Result<Self, String> {
        let stream = text.parse::<TokenStream>().map_err(|_| "its brackets or quotes are not balanced")?;
        let mut tokens = Self { text, ranges: Vec::new() };
        tokens.add_all(stream);
        Ok(tokens)
    }

    fn add_all(&mut self, stream: TokenStream) {
        for tree in stream {
            match tree {
                // The lexer turns a doc comment into an attribute whose tokens all have the comment's span.
                _ if self.is_comment(tree.span()) => {}
                TokenTree::Group(group) => {
                    self.ranges.push(group.span_open().byte_range());
                    self.add_all(group.stream());
                    self.ranges.push(group.span_close().byte_range());
                }
                TokenTree::Punct(punct) if punct.as_char() == ',' => {}
                leaf => self.ranges.push(leaf.span().byte_range()),
            }
        }
    }

    fn is_comment(&self, span: Span) -> bool {
        let text = &self.text[span.byte_range()];
        text.starts_with("//") || text.starts_with("/*")
    }

    pub(super) fn is_empty(&self) -> bool {
        self.ranges.is_empty()
    }

    /// The byte ranges within `scope` that have the tokens of `pattern`. If the pattern ends with a comma, so does each range that can.
    pub(super) fn find(&self, pattern: &Tokens<'_>, scope: &Range<usize>) -> Vec<Range<usize>> {
        let Some(last) = pattern.ranges.last() else { return Vec::new() };
        let comma_after = |text: &str, end: usize| usize::from(text[end..].starts_with(','));
        let is_same =
            |(ours, theirs): (&Range<usize>, &Range<usize>)| self.text[ours.clone()] == pattern.text[theirs.clone()];
        self.ranges
            .windows(pattern.ranges.len())
            .filter(|window| window.iter().zip(&pattern.ranges).all(is_same))
            .map(|window| window[0].start..window[window.len() - 1].end)
            .filter(|found| scope.start <= found.start && found.end <= scope.end)
            .map(|found| {
                found.start..found.end + comma_after(pattern.text, last.end).min(comma_after(self.text, found.end))
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found<'a>(text: &'a str, pattern: &str) -> Vec<&'a str> {
        let (tokens, pattern) = (Tokens::of(text).expect("code"), Tokens::of(pattern).expect("code"));
        tokens.find(&pattern, &(0..text.len())).into_iter().map(|range| &text[range]).collect()
    }

    #[test]
    fn layout_and_comments_do_not_count() {
        let call = "sync(\n    log, // é\n    /// documented\n    true,\n)";
        assert_eq!(found(&format!("let x = {call};"), "sync(log, true)"), [call]);
        assert!(found("// sync(log)\nlet x = \"sync(log)\"; resync(log);", "sync(log)").is_empty());
    }

    #[test]
    fn a_final_comma_is_replaced_only_if_the_pattern_has_one() {
        assert_eq!(found("match x { A => 1, B => 2 }", "A => 1,"), ["A => 1,"]);
        assert_eq!(found("match x { A => 1, B => 2 }", "A => 1"), ["A => 1"]);
        assert_eq!(found("match x { A => 1, B => 2 }", "B => 2,"), ["B => 2"]);
    }

    #[test]
    fn unbalanced_code_is_refused() {
        assert!(Tokens::of("if x {").is_err() && Tokens::of("\"open").is_err());
    }
}
