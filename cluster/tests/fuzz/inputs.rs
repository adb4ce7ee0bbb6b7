//! The inputs of one case: well-formed values from a small vocabulary, so that their parts refer to each other, and mutations of them.

use engine::world::Rng;
use serde_json::{Value, json};

pub(crate) const NAMES: &[&str] = &["a", "a", "a", "b", "b", "c", "0", "1", "-", "", "a/b", "m~n", "a.b", "é\n"];

const SCALARS: &[&str] = &[
    "null",
    "true",
    "false",
    "0",
    "1",
    "2",
    "-1",
    "1.0",
    "1.5",
    "1e2",
    "-0.0",
    "1e300",
    "1e-300",
    "9007199254740993",
    r#""""#,
    r#""a""#,
    r#""ab""#,
    r#""1""#,
    r#""\u0000""#,
    r#""😀""#,
    r#""[{\"""#,
];

/// Text that JSON and paths treat specially.
const TOKENS: &[&str] = &[
    "[",
    "]",
    "{",
    "}",
    "\"",
    "\\",
    ",",
    ":",
    " ",
    "\u{feff}",
    "\\ud800",
    "\\u0061",
    "1e999",
    "-",
    "0",
    ".",
    "e",
    "/",
    "~",
    "~0",
    "~1",
    " ~ ",
    "null",
    "{\"a\":",
    "\"a\":1,",
    "18446744073709551616",
    "\0",
];

pub(crate) struct Inputs {
    pub(crate) rng: Rng,
    shows: bool,
}

impl Inputs {
    pub(crate) fn new(case: u64, shows: bool) -> Self {
        Self { rng: Rng::from_seed(case), shows }
    }

    pub(crate) fn below(&mut self, bound: usize) -> usize {
        self.rng.below(bound as u64) as usize
    }

    pub(crate) fn one_in(&mut self, count: u64) -> bool {
        self.rng.chance(1, count)
    }

    pub(crate) fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len())]
    }

    /// Up to `most` results of `draw`.
    pub(crate) fn several<T, C: FromIterator<T>>(&mut self, most: usize, mut draw: impl FnMut(&mut Self) -> T) -> C {
        (0..self.below(most + 1)).map(|_| draw(self)).collect()
    }

    pub(crate) fn value(&mut self, depth: usize) -> Value {
        match self.below(if depth == 0 { 1 } else { 4 }) {
            0 => serde_json::from_str(self.pick(SCALARS)).unwrap(),
            1 => self.several(4, |inputs| inputs.value(depth - 1)),
            _ => self.several(4, |inputs| (inputs.pick(NAMES), inputs.value(depth - 1))),
        }
    }

    /// A small document, sometimes nested to about the depth limit.
    pub(crate) fn document(&mut self) -> Value {
        let (inner, levels) = (self.value(3), if self.one_in(16) { 60 + self.below(70) } else { 0 });
        let is_array = self.one_in(3);
        let wrap = |inner, _| if is_array { Value::Array(vec![inner]) } else { Value::from_iter([("a", inner)]) };
        (0..levels).fold(inner, wrap)
    }

    /// A JSON Pointer that mostly leads into the document.
    pub(crate) fn pointer(&mut self, mut within: &Value) -> String {
        let (mut pointer, most) = (String::new(), if self.one_in(4) { 130 } else { 4 });
        for _ in 0..self.below(most) {
            let (step, next) = match within {
                Value::Array(all) if !all.is_empty() => {
                    let place = self.below(all.len());
                    (place.to_string(), &all[place])
                }
                Value::Object(all) if !all.is_empty() => {
                    all.iter().nth(self.below(all.len())).map(|(name, value)| (name.clone(), value)).unwrap()
                }
                _ => break,
            };
            (pointer, within) = (format!("{pointer}/{}", step.replace('~', "~0").replace('/', "~1")), next);
        }
        if self.one_in(4) { format!("{pointer}/{}", self.pick(NAMES)) } else { pointer }
    }

    /// The text of a value, mutated in one case of four.
    pub(crate) fn text(&mut self, value: &Value) -> Vec<u8> {
        let text = if self.one_in(8) { format!("{value:#}") } else { json!(value).to_string() };
        if self.one_in(4) { self.mutated(text.into_bytes()) } else { self.shown(text.into_bytes()) }
    }

    /// Inserts tokens, and changes, removes or repeats bytes.
    pub(crate) fn mutated(&mut self, mut bytes: Vec<u8>) -> Vec<u8> {
        for _ in 0..=self.below(3) {
            let start = self.below(bytes.len() + 1);
            let end = start + self.below((bytes.len() - start).min(12) + 1);
            let times = if self.one_in(50) { self.pick(&[126, 127, 128, 5_000]) } else { 1 + self.below(2) };
            let (until, new) = match self.below(6) {
                0 => (end, Vec::new()),
                1 => (end.min(start + 1), vec![self.below(256) as u8]),
                2 => (start, bytes[start..end].repeat(times)),
                3 if self.one_in(4) => (bytes.len(), Vec::new()),
                _ => (start, self.pick(TOKENS).repeat(times).into_bytes()),
            };
            bytes.splice(start..until, new);
        }
        self.shown(bytes)
    }

    /// Prints an input when a single case is replayed.
    pub(crate) fn shown(&self, bytes: Vec<u8>) -> Vec<u8> {
        if self.shows {
            println!("input: {}", std::str::from_utf8(&bytes).map_or(bytes.escape_ascii().to_string(), str::to_string));
        }
        bytes
    }
}
