//! Converts `llvm-cov export` output into source functions with their covered lines.
//!
//! ```text
//!   record    one compiled function: its mangled name, its regions, how often each ran
//!     <engine::db::Db>::put::<&str>              engine/lsm/src/db/mod.rs:190   ╮ instances and bodies are one
//!     <engine::db::Db>::put::{closure#0}         engine/lsm/src/db/mod.rs:190   ╯ function: Db::put
//! ```
//!
//! A generic function has one record per instantiation and one for its definition; an async function's body is a closure. A line is covered
//! if any of these records covers it.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;

/// The region kind for executable code. The other kinds are gaps, skipped code and expansions.
const CODE: u64 = 0;

/// A function of the source tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Function {
    /// Relative to the repository root, with `/` as the separator.
    pub(super) file: String,
    /// Its first line.
    pub(super) line: u64,
    /// `Db::get`, or `get` for a free function.
    pub(super) name: String,
    /// Its lines that hold code, each with whether it was reached.
    pub(super) lines: BTreeMap<u64, bool>,
}

impl Function {
    pub(super) fn unreached(&self) -> u64 {
        self.lines.values().filter(|is_reached| !**is_reached).count() as u64
    }

    pub(super) fn is_reached(&self) -> bool {
        self.lines.values().any(|is_reached| *is_reached)
    }
}

#[derive(Deserialize)]
struct Export {
    data: Vec<Data>,
}

#[derive(Deserialize)]
struct Data {
    functions: Vec<Record>,
}

#[derive(Deserialize)]
struct Record {
    name: String,
    filenames: Vec<String>,
    regions: Vec<Region>,
}

/// First line and column, last line and column, count, file, expanded file, kind.
type Region = [u64; 8];

/// The functions of the database, by file and line.
pub(super) fn functions(json: &[u8], root: &Path) -> Result<Vec<Function>, serde_json::Error> {
    let export: Export = serde_json::from_slice(json)?;
    let (mut whole, mut bodies) = (BTreeMap::new(), Vec::new());
    for record in export.data.into_iter().flat_map(|data| data.functions) {
        let Some(file) = record.filenames.first().and_then(|file| within(file, root)) else { continue };
        let mut lines = BTreeMap::new();
        for [first, _, last, _, count, file, _, kind] in record.regions {
            for line in (first..=last).filter(|_| file == 0 && kind == CODE) {
                *lines.entry(line).or_insert(false) |= count > 0;
            }
        }
        let Some(line) = lines.keys().next().copied() else { continue };
        let (name, is_body) = short(&format!("{:#}", rustc_demangle::demangle(&record.name)));
        let function = Function { file, line, name, lines };
        if is_body {
            bodies.push(function);
        } else {
            add(&mut whole, function);
        }
    }
    for mut body in bodies {
        // A closure belongs to the nearest preceding function with its name.
        let before = whole.range(..=(body.file.clone(), body.line)).rev();
        let of =
            before.take_while(|((file, _), _)| *file == body.file).find(|(_, function)| function.name == body.name);
        body.line = of.map_or(body.line, |((_, line), _)| *line);
        add(&mut whole, body);
    }
    Ok(whole.into_values().collect())
}

/// Merges one record into its function.
fn add(whole: &mut BTreeMap<(String, u64), Function>, function: Function) {
    let place = (function.file.clone(), function.line);
    let there = whole.entry(place).or_insert_with(|| Function { lines: BTreeMap::new(), ..function.clone() });
    for (line, is_reached) in function.lines {
        *there.lines.entry(line).or_insert(false) |= is_reached;
    }
}

/// The path relative to `root`, if it belongs to the database.
fn within(file: &str, root: &Path) -> Option<String> {
    let path = Path::new(file);
    let file = path.strip_prefix(root).unwrap_or(path).to_str()?.replace('\\', "/");
    stormglass_tools::sources::is_database(&file).then_some(file)
}

/// Shortens a path to `Type::name` without generics. Also returns whether it is a closure, which includes async function bodies.
fn short(path: &str) -> (String, bool) {
    let mut parts = split_outside_brackets(path, "::");
    let body = parts.iter().position(|part| part.starts_with('{'));
    parts.truncate(body.unwrap_or(parts.len()));
    // Angle brackets enclose a type only in the first segment; later ones are generic arguments.
    let mut names =
        parts.iter().enumerate().rev().filter(|(at, part)| *at == 0 || !part.starts_with('<')).map(|(_, part)| part);
    let name = names.next().map_or("", |part| bare(part));
    let of = names.next().map(|part| part.strip_prefix('<').map_or(*part, of_type)).map_or("", last);
    let is_type = of.starts_with(|letter: char| letter.is_uppercase());
    (if is_type { format!("{of}::{name}") } else { name.to_string() }, body.is_some())
}

/// The type of `Type as Trait>`.
fn of_type(part: &str) -> &str {
    let inner = part.strip_suffix('>').unwrap_or(part);
    split_outside_brackets(inner, " as ")[0]
}

/// The last segment of a type's path, ignoring `&`, `mut` and `dyn`.
fn last(path: &str) -> &str {
    let path = path.trim_start_matches('&').trim_start_matches("mut ").trim_start_matches("dyn ");
    split_outside_brackets(path, "::").into_iter().rfind(|part| !part.starts_with('<')).map_or("", bare)
}

fn bare(part: &str) -> &str {
    part.split('<').next().unwrap_or(part)
}

/// Splits a path at each `separator` outside brackets.
fn split_outside_brackets<'p>(path: &'p str, separator: &str) -> Vec<&'p str> {
    let (mut parts, mut began, mut depth) = (Vec::new(), 0, 0_i32);
    for (at, letter) in path.char_indices() {
        match letter {
            '<' | '(' | '[' => depth += 1,
            '>' if !path[..at].ends_with('-') => depth -= 1,
            ')' | ']' => depth -= 1,
            _ if depth == 0 && path[at..].starts_with(separator) => {
                parts.push(&path[began..at]);
                began = at + separator.len();
            }
            _ => {}
        }
    }
    parts.push(&path[began..]);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_function_is_named_by_its_type_without_what_both_are_generic_over() {
        for (path, name) in [
            ("engine::open::open", "open"),
            ("<engine::db::Db>::get::<&[u8]>", "Db::get"),
            ("<engine::wal::Log<W> as core::ops::drop::Drop>::drop", "Log::drop"),
            ("<engine::a::B as core::convert::From<engine::c::D>>::from", "B::from"),
            ("<&engine::a::B<fn(u8) -> u8> as engine::c::D>::e", "B::e"),
            ("engine::a::f::<fn(u8) -> engine::c::D>", "f"),
            ("<engine::db::Db>::get::<K>::{closure#0}::{closure#1}", "Db::get"),
            ("<engine::db::Db<engine::a::f<W>::{closure#0}>>::get::{closure#0}", "Db::get"),
        ] {
            assert_eq!(short(path), (name.to_string(), path.ends_with('}')), "{path}");
        }
    }

    fn record(name: &str, file: &str, regions: &[[u64; 5]]) -> serde_json::Value {
        let regions = regions.iter().map(|[from, to, count, file, kind]| [*from, 1, *to, 9, *count, *file, 0, *kind]);
        let regions: Vec<[u64; 8]> = regions.collect();
        serde_json::json!({ "name": name, "count": 1, "filenames": [file], "regions": regions })
    }

    fn read(records: &[serde_json::Value]) -> Vec<Function> {
        let json =
            serde_json::json!({ "data": [{ "files": [], "functions": records }], "version": "3.0.1" }).to_string();
        functions(json.as_bytes(), Path::new("/root")).expect("an export")
    }

    #[test]
    fn a_line_is_reached_when_any_instance_or_closure_reached_it() {
        let file = "/root/engine/src/a.rs";
        let found = read(&[
            record("engine::a::f::<u8>", file, &[[3, 4, 0, 0, 0], [6, 6, 0, 0, 0], [5, 5, 0, 0, 3]]),
            record("engine::a::f::<u16>", file, &[[3, 4, 7, 0, 0], [6, 6, 0, 0, 0]]),
            record("engine::a::f::<u16>::{closure#0}", file, &[[6, 7, 1, 0, 0]]),
            record("engine::a::g", file, &[[9, 12, 0, 0, 0]]),
            record("sim::a::g", "/root/sim/src/a.rs", &[[9, 12, 0, 0, 0]]),
        ]);
        let told: Vec<_> =
            found.iter().map(|one| (one.name.as_str(), one.line, one.lines.len(), one.unreached())).collect();
        assert_eq!(told, [("f", 3, 4, 0), ("g", 9, 4, 4)]);
        assert!(found[0].is_reached() && !found[1].is_reached());
    }

    #[test]
    fn a_body_belongs_to_the_last_function_of_its_name_before_it() {
        let file = "/root/engine/src/a.rs";
        let from = |of: &str, end: &str| format!("<engine::a::B as core::convert::From<engine::a::{of}>>::from{end}");
        let found = read(&[
            record(&from("C", "::{closure#0}"), file, &[[4, 5, 1, 0, 0]]),
            record(&from("D", "::{closure#0}"), file, &[[14, 15, 0, 0, 0]]),
            record(&from("C", ""), file, &[[3, 3, 1, 0, 0]]),
            record(&from("D", ""), file, &[[13, 13, 0, 0, 0]]),
        ]);
        let told: Vec<_> = found.iter().map(|one| (one.line, one.lines.len(), one.is_reached())).collect();
        assert_eq!(told, [(3, 3, true), (13, 3, false)]);
    }

    #[test]
    fn an_invalid_export_is_rejected() {
        assert!(functions(b"{}", Path::new("/")).is_err());
        assert!(functions(b"", Path::new("/")).is_err());
    }
}
