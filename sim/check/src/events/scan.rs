//! A scanner for the subset of EDN and JSON used in histories. It produces forms (parsed values).
//!
//! ```text
//!   :write "x" 17 1.5 nil \newline ##Inf    [1 [2 nil]]  #{1 2}  {:a 1}  #tag form  #_ left-out  ; comment
//!   "write" 17 1.5e3 null true NaN          [1,[2,null]]         {"a":1}            commas and colons are whitespace
//! ```
//!
//! A form holds offsets into the text and a hash; nothing is copied. A form that reaches the end of the text is incomplete and continues in
//! the next block. JSON is parsed leniently: commas and colons may be missing.

use memchr::memchr2;

use super::spelling::hash;
use super::{Dialect, Fault, Form, FormKind, WordKind};

/// The maximum nesting depth.
const DEPTH_MAX: usize = 64;

/// Why a scan stopped.
pub(super) enum Stop {
    /// The text ended.
    Incomplete,
    /// An error at this offset. The fault is boxed because it is large and rare.
    Bad(usize, Box<Fault>),
}

impl Stop {
    pub(super) fn bad(at: usize, fault: Fault) -> Self {
        Self::Bad(at, Box::new(fault))
    }
}

pub(super) type Scan<T> = Result<T, Stop>;

/// The forms of a sequence.
pub(crate) fn items(text: &[u8], sequence: Form, dialect: Dialect) -> Vec<Form> {
    Items::of(text, sequence, dialect).collect()
}

/// The two forms of a sequence; `None` unless it has exactly two.
pub(crate) fn pair(text: &[u8], sequence: Form, dialect: Dialect) -> Option<[Form; 2]> {
    if sequence.kind != FormKind::Sequence {
        return None;
    }
    let mut items = Items::of(text, sequence, dialect);
    let both = [items.next()?, items.next()?];
    items.next().is_none().then_some(both)
}

/// Iterates over the forms in a sequence or map. Empty for any other form.
struct Items<'t> {
    scanner: Scanner<'t>,
    last: usize,
}

impl<'t> Items<'t> {
    fn of(text: &'t [u8], collection: Form, dialect: Dialect) -> Self {
        if !matches!(collection.kind, FormKind::Sequence | FormKind::Map) {
            return Self { scanner: Scanner::new(&[], 0, dialect), last: 0 };
        }
        let (begin, last) = (collection.begin as usize, collection.end as usize - 1);
        let opening = if text[begin] == b'#' { 2 } else { 1 };
        // Keep the closing bracket, which terminates the last item.
        Self { scanner: Scanner::new(&text[..=last], begin + opening, dialect), last }
    }
}

impl Iterator for Items<'_> {
    type Item = Form;

    fn next(&mut self) -> Option<Form> {
        self.scanner.skip_blanks().ok()?;
        if self.scanner.at >= self.last { None } else { self.scanner.form().ok() }
    }
}

/// Parses `text` as exactly one form. Appends a newline to `text`.
pub(crate) fn only_form(text: &mut Vec<u8>, dialect: Dialect) -> Option<Form> {
    text.push(b'\n');
    let mut scanner = Scanner::new(text, 0, dialect);
    scanner.skip_blanks().ok()?;
    let form = scanner.form().ok()?;
    scanner.skip_blanks().ok()?;
    (scanner.at == text.len()).then_some(form)
}

/// A cursor over a block of text. Its methods return `Incomplete` if a form reaches the end of the block.
pub(super) struct Scanner<'t> {
    pub(super) text: &'t [u8],
    pub(super) at: usize,
    depth: usize,
    pub(super) dialect: Dialect,
    ends: &'static [bool; 256],
    /// Whether the text scanned since this flag was cleared may span several lines.
    pub(super) may_have_lines: bool,
}

/// A lookup table of the bytes that end a token: whitespace, quotes and brackets, plus colons in JSON.
const fn ends_a_token(bytes: &[u8]) -> [bool; 256] {
    let mut ends = [false; 256];
    let mut at = 0;
    while at < bytes.len() {
        ends[bytes[at] as usize] = true;
        at += 1;
    }
    ends
}

static ENDS_IN_EDN: [bool; 256] = ends_a_token(b" \n\t\r,\"{}[]();");
static ENDS_IN_JSON: [bool; 256] = ends_a_token(b" \n\t\r,\"{}[]();:");

impl<'t> Scanner<'t> {
    pub(super) fn new(text: &'t [u8], at: usize, dialect: Dialect) -> Self {
        // The values of a log line are EDN.
        let dialect = if dialect == Dialect::Lines { Dialect::Edn } else { dialect };
        let ends = if dialect == Dialect::Json { &ENDS_IN_JSON } else { &ENDS_IN_EDN };
        Self { text, at, depth: 0, dialect, ends, may_have_lines: false }
    }

    pub(super) fn peek(&self) -> Scan<u8> {
        self.text.get(self.at).copied().ok_or(Stop::Incomplete)
    }

    pub(super) fn bad<T>(&self, fault: Fault) -> Scan<T> {
        Err(Stop::bad(self.at, fault))
    }

    /// Skips whitespace, comments and discarded forms, up to the end of the text.
    pub(super) fn skip_blanks(&mut self) -> Scan<()> {
        while let Some(&byte) = self.text.get(self.at) {
            match byte {
                b' ' | b',' | b'\t' | b'\r' => self.at += 1,
                b'\n' => {
                    self.may_have_lines = true;
                    self.at += 1;
                }
                b':' if self.dialect == Dialect::Json => self.at += 1,
                // JSON has no comments, but accept `#` comments because users write them.
                b';' | b'#' if (byte == b';') == (self.dialect == Dialect::Edn) => {
                    let rest = &self.text[self.at..];
                    self.at += memchr::memchr(b'\n', rest).ok_or(Stop::Incomplete)?;
                }
                b'#' if self.dialect == Dialect::Edn && self.text.get(self.at + 1) == Some(&b'_') => {
                    let from = self.at;
                    if let Err(stop) = self.discard() {
                        self.at = from;
                        return Err(stop);
                    }
                }
                _ => break,
            }
        }
        Ok(())
    }

    /// Skips `#_` and the form after it.
    fn discard(&mut self) -> Scan<()> {
        self.enter()?;
        self.at += 2;
        self.skip_blanks()?;
        self.form()?;
        self.depth -= 1;
        Ok(())
    }

    fn enter(&mut self) -> Scan<()> {
        if self.depth >= DEPTH_MAX {
            return self.bad(Fault::TooDeep { most: DEPTH_MAX });
        }
        self.depth += 1;
        Ok(())
    }

    /// Scans up to the next delimiter.
    pub(super) fn token(&mut self) -> Scan<&'t [u8]> {
        let from = self.at;
        let length = self.text[from..].iter().position(|&byte| self.ends_token(byte)).ok_or(Stop::Incomplete)?;
        self.at += length;
        Ok(&self.text[from..self.at])
    }

    pub(super) fn ends_token(&self, byte: u8) -> bool {
        self.ends[byte as usize]
    }

    /// Scans a string. The form excludes the quotes unless the string contains escapes.
    pub(super) fn string(&mut self) -> Scan<Form> {
        let begin = self.at + 1;
        let (mut at, mut escaped) = (begin, false);
        loop {
            at += memchr2(b'"', b'\\', self.text.get(at..).unwrap_or_default()).ok_or(Stop::Incomplete)?;
            if self.text[at] == b'"' {
                break;
            }
            escaped = true;
            at += 2;
        }
        self.at = at + 1;
        self.may_have_lines |= self.dialect == Dialect::Edn;
        if escaped {
            return Ok(Form { kind: FormKind::Escaped, begin: begin as u32 - 1, end: self.at as u32, hash: 0 });
        }
        Ok(self.word(WordKind::String, begin, at))
    }

    fn word(&self, kind: WordKind, begin: usize, end: usize) -> Form {
        let hash = hash(kind, &self.text[begin..end]);
        Form { kind: FormKind::Word(kind), begin: begin as u32, end: end as u32, hash }
    }

    /// One form.
    pub(super) fn form(&mut self) -> Scan<Form> {
        match self.peek()? {
            b'"' => self.string(),
            b'0'..=b'9' | b'-' | b'+' => self.number(),
            b'\\' if self.dialect == Dialect::Edn => self.character(),
            b'[' | b'(' => self.collection(FormKind::Sequence, 1),
            b'{' => self.collection(FormKind::Map, 1),
            b'#' if self.dialect == Dialect::Edn => match self.text.get(self.at + 1) {
                Some(b'{') => self.collection(FormKind::Sequence, 2),
                Some(b'#') => self.name(),
                Some(_) => {
                    self.enter()?;
                    self.token()?;
                    self.skip_blanks()?;
                    let form = self.form()?;
                    self.depth -= 1;
                    Ok(form)
                }
                None => Err(Stop::Incomplete),
            },
            b':' if self.dialect == Dialect::Edn => {
                self.at += 1;
                let begin = self.at;
                self.token()?;
                Ok(self.word(WordKind::Name, begin, self.at))
            }
            byte if self.ends_token(byte) => self.bad(Fault::Malformed { what: "expected a value" }),
            _ => self.name(),
        }
    }

    fn number(&mut self) -> Scan<Form> {
        let begin = self.at;
        if let Some((number, length)) = self.small() {
            self.at += length;
            return Ok(Form { kind: FormKind::Small, begin: number, end: 0, hash: 0 });
        }
        let token = self.token()?;
        let digits = token.strip_prefix(b"-").unwrap_or(token);
        let is_plain =
            !digits.is_empty() && digits.iter().all(u8::is_ascii_digit) && (digits[0] != b'0' || token.len() == 1);
        if is_plain
            && let Some(number) = std::str::from_utf8(token).ok().and_then(|token| token.parse::<u32>().ok())
            && number < 1 << 31
        {
            return Ok(Form { kind: FormKind::Small, begin: number, end: 0, hash: 0 });
        }
        if is_plain {
            return Ok(self.word(WordKind::Number, begin, self.at));
        }
        let could_be = |&byte: &u8| byte.is_ascii_alphanumeric() || b"+-./".contains(&byte);
        if self.dialect == Dialect::Edn && !token.iter().any(u8::is_ascii_digit) {
            // `-` and `+` are symbols.
            return Ok(self.word(WordKind::Name, begin, self.at));
        }
        match token.iter().any(u8::is_ascii_digit) && token.iter().all(could_be) || token == b"-Infinity" {
            true => Ok(Form { kind: FormKind::Decimal, begin: begin as u32, end: self.at as u32, hash: 0 }),
            false => Err(Stop::bad(begin, Fault::Malformed { what: "invalid number" })),
        }
    }

    /// Fast path for an integer of at most nine digits without leading zeros. Returns its value and length.
    fn small(&self) -> Option<(u32, usize)> {
        let text = &self.text[self.at..];
        let (mut number, mut length) = (0, 0);
        while let Some(digit) = text.get(length).filter(|byte| byte.is_ascii_digit()) {
            if length == 9 {
                return None;
            }
            number = 10 * number + u32::from(digit - b'0');
            length += 1;
        }
        let is_canonical = length > 0 && (text[0] != b'0' || length == 1);
        (is_canonical && self.ends_token(*text.get(length)?)).then_some((number, length))
    }

    /// `\\a`, `\\newline`, `\\(`.
    fn character(&mut self) -> Scan<Form> {
        let begin = self.at;
        self.at += 2;
        if self.at >= self.text.len() {
            return Err(Stop::Incomplete);
        }
        self.token()?;
        Ok(self.word(WordKind::Name, begin, self.at))
    }

    fn name(&mut self) -> Scan<Form> {
        let begin = self.at;
        let token = self.token()?;
        match token {
            b"nil" | b"null" => Ok(Form { kind: FormKind::Nil, ..Form::MISSING }),
            b"true" | b"false" | b"NaN" | b"Infinity" => Ok(self.word(WordKind::Name, begin, self.at)),
            _ if token.starts_with(b"'") || matches!(token, b"None" | b"True" | b"False") => Err(Stop::bad(
                begin,
                Fault::Malformed {
                    what: "this is Python syntax, not JSON: write events with json.dumps, which produces \
                         \"text\", null and true",
                },
            )),
            _ if self.dialect == Dialect::Edn && token[0].is_ascii_graphic() => {
                Ok(self.word(WordKind::Name, begin, self.at))
            }
            _ => Err(Stop::bad(
                begin,
                Fault::Malformed { what: "expected a value: a number, string, keyword, list or nil" },
            )),
        }
    }

    fn collection(&mut self, kind: FormKind, opening: usize) -> Scan<Form> {
        self.enter()?;
        let begin = self.at;
        let closing = match self.text[begin + opening - 1] {
            b'[' => b']',
            b'(' => b')',
            _ => b'}',
        };
        self.at += opening;
        loop {
            self.skip_blanks()?;
            let byte = self.peek()?;
            if byte == closing {
                break;
            }
            if matches!(byte, b']' | b')' | b'}') {
                return self.bad(Fault::Malformed { what: "unmatched closing bracket" });
            }
            self.form()?;
        }
        self.at += 1;
        self.depth -= 1;
        Ok(Form { kind, begin: begin as u32, end: self.at as u32, hash: 0 })
    }
}
