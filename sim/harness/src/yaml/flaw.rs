//! Errors at one location in a scenario file, with messages that suggest a fix.
//!
//! ```text
//!   node n9 does not exist; the cluster has n1 to n5
//!   unknown key 'bit_rott' in faults[0]; did you mean 'bit_rot'? valid keys: ...
//! ```
//!
//! Invalid combinations of values are in `contradiction`.

use super::contradiction::Contradiction;

/// An error at one location in a file.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Flaw {
    /// A syntax error reported by the YAML parser.
    #[error("invalid YAML: {message}")]
    Syntax {
        /// The parser's message, without the position.
        message: String,
    },
    /// An unquoted comparison, such as `stale_reads: >= 1`.
    #[error("invalid YAML: a value cannot start with `>`; put the comparison in quotes, e.g. \">= 1\"")]
    ComparisonUnquoted,
    /// The file is empty.
    #[error("the file is empty; a scenario starts with `name: ...`")]
    Empty,
    /// The file is not UTF-8.
    #[error("the file is not UTF-8 text")]
    NotText,
    /// The file exceeds the size limit.
    #[error("the file has {bytes} bytes; the limit is {bytes_max}")]
    TooBig {
        /// The file size.
        bytes: usize,
        /// The limit.
        bytes_max: usize,
    },
    /// The same key twice in one map.
    #[error("duplicate key '{key}'; remove one of the two")]
    DuplicateKey {
        /// The key.
        key: String,
    },
    /// A number, list or map where a key is needed.
    #[error("a key must be a string")]
    KeyIsNoWord,
    /// `!tag value`.
    #[error("YAML tags (!...) are not supported in a scenario; write the plain value")]
    Tagged,
    /// A key that the format does not know.
    #[error("unknown key '{key}' in {place};{} valid keys: {}", did_you_mean(.nearest), .valid.join(", "))]
    UnknownKey {
        /// As written.
        key: String,
        /// The enclosing map.
        place: String,
        /// The valid key that looks most like it.
        nearest: Option<String>,
        /// All valid keys.
        valid: Vec<String>,
    },
    /// A list where a map is needed, and the like.
    #[error("expected {expected}, found {found}")]
    WrongShape {
        /// A description of the expected type.
        expected: String,
        /// A description of the actual type.
        found: &'static str,
    },
    /// Deserialization failed although the value had the expected structure.
    #[error("cannot be read: {message}")]
    Unshaped {
        /// The serde error message.
        message: String,
    },
    /// A required field is missing.
    #[error("'{key}' is missing: {purpose}")]
    Missing {
        /// The field.
        key: &'static str,
        /// A description of the field.
        purpose: &'static str,
    },
    /// An unknown keyword.
    #[error("'{word}' is not one of {};{} use one of these values", some_of(.valid), did_you_mean(.nearest))]
    UnknownWord {
        /// As written.
        word: String,
        /// The valid word that looks most like it.
        nearest: Option<String>,
        /// All valid words.
        valid: Vec<String>,
    },
    /// A value that cannot be parsed as the field's type.
    #[error("'{text}' is not {expected}")]
    NotUnderstood {
        /// As written.
        text: String,
        /// The expected format, with an example.
        expected: &'static str,
    },
    /// A number, time or share outside its bounds.
    #[error("'{text}' is out of range: expected at least {least} and at most {most}")]
    OutOfBounds {
        /// As written.
        text: String,
        /// The lower bound, with its unit.
        least: String,
        /// The upper bound, with its unit.
        most: String,
    },
    /// `3s..1s`.
    #[error("the range '{text}' ends before it begins")]
    RangeBackwards {
        /// As written.
        text: String,
    },
    /// `n9` of five nodes.
    #[error("node {node} does not exist; the cluster has {}", span("n", 1, *.count))]
    UnknownNode {
        /// As written.
        node: String,
        /// How many nodes there are.
        count: u64,
    },
    /// `c9` of six clients.
    #[error("client {client} does not exist; the workload has {}", span("c", 0, *.count))]
    UnknownClient {
        /// As written.
        client: String,
        /// How many clients there are.
        count: u64,
    },
    /// An invalid combination of individually valid values.
    #[error(transparent)]
    Contradiction(#[from] Contradiction),
}

impl Flaw {
    /// Whether this is a structural error: a wrong type or an unknown key. Such errors cause follow-on errors that are not worth
    /// reporting yet.
    pub fn is_of_shape(&self) -> bool {
        matches!(self, Self::UnknownKey { .. } | Self::WrongShape { .. } | Self::Unshaped { .. })
    }
}

/// `n1 to n5`, or `only n1`.
fn span(letter: &str, first: u64, count: u64) -> String {
    match count {
        0 => "none".to_string(),
        1 => format!("only {letter}{first}"),
        _ => format!("{letter}{first} to {letter}{}", first + count - 1),
    }
}

/// A long list, such as that of all probes, would hide the suggestion.
fn some_of(values: &[impl AsRef<str>]) -> String {
    let all: Vec<&str> = values.iter().map(AsRef::as_ref).collect();
    match all.len() {
        ..=40 => all.join(", "),
        count => format!("{} and {} more", all[..3].join(", "), count - 3),
    }
}

fn did_you_mean(nearest: &Option<String>) -> String {
    nearest.as_ref().map_or_else(String::new, |nearest| format!(" did you mean '{nearest}'?"))
}

/// The likely intended candidate: one within a small edit distance of `word`, or one that starts with it.
pub fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let word = word.to_lowercase();
    let letters_wrong_max = (word.chars().count() / 3).clamp(1, 4);
    let distance = |candidate: &str| match candidate.starts_with(&word) && word.len() >= 3 {
        true => 1,
        false => strsim::damerau_levenshtein(&word, candidate),
    };
    candidates
        .into_iter()
        .map(|candidate| (distance(candidate), candidate))
        .filter(|(letters_wrong, _)| *letters_wrong <= letters_wrong_max)
        .min()
        .map(|(_, candidate)| candidate.to_string())
}
