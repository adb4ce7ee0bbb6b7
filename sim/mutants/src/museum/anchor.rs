//! Locates the edits of a mutant in the source tree: first the item by its name, in any file, then the tokens within it.
//!
//! An edit must match exactly once among all items of that name, so that a mutant never lands in other code unnoticed.

use std::collections::BTreeMap;
use std::ops::Range;

use super::items::{Item, items};
use super::mutant::{Edit, Mutant};
use super::tokens::Tokens;

/// The files that mutants may change, by path from the repository's root.
pub(super) type Files = BTreeMap<String, String>;

/// The edits of one mutant in one item.
#[derive(Debug)]
pub(super) struct Site {
    pub(super) file: String,
    /// Byte ranges and their replacements, in order and without overlap.
    pub(super) edits: Vec<(Range<usize>, String)>,
    /// The inside of the smallest block that has all edits; `None` in a constant, a type or a signature.
    pub(super) block: Option<Range<usize>>,
}

/// The parsed source tree.
pub(super) struct Anchors<'a> {
    tokens: BTreeMap<&'a str, Tokens<'a>>,
    items: BTreeMap<String, Vec<(&'a str, Item)>>,
}

impl<'a> Anchors<'a> {
    pub(super) fn of(files: &'a Files) -> Result<Self, String> {
        let mut anchors = Self { tokens: BTreeMap::new(), items: BTreeMap::new() };
        for (file, text) in files {
            let in_file = |why| format!("{file} is not valid Rust: {why}");
            anchors.tokens.insert(file, Tokens::of(text).map_err(in_file)?);
            for item in items(text).map_err(in_file)? {
                anchors.items.entry(item.name.clone()).or_default().push((file, item));
            }
        }
        Ok(anchors)
    }

    /// Fails unless each edit matches exactly once.
    pub(super) fn sites(&self, mutant: &Mutant) -> Result<Vec<Site>, String> {
        let mut by_item = BTreeMap::new();
        for edit in &mutant.definition.edits {
            let (file, item, range) = self.locate(edit)?;
            let (_, edits) = by_item.entry((file, item.range.start)).or_insert((item, Vec::new()));
            edits.push((range, edit.with.clone()));
        }
        by_item.into_iter().map(|((file, _), (item, edits))| site(file, item, edits)).collect()
    }

    fn locate(&self, edit: &Edit) -> Result<(&'a str, &Item, Range<usize>), String> {
        let Edit { item: name, replace, with } = edit;
        let pattern = Tokens::of(replace).map_err(|why| format!("`replace` of {name}: {why}"))?;
        Tokens::of(with).map_err(|why| format!("`with` of {name}: {why}"))?;
        if pattern.is_empty() {
            return Err(format!("`replace` of {name} has no code"));
        }
        let named = self.items.get(name).ok_or_else(|| format!("there is no item `{name}`"))?;
        let mut found = Vec::new();
        for (file, item) in named {
            found.extend(self.tokens[file].find(&pattern, &item.range).into_iter().map(|range| (*file, item, range)));
        }
        match found.len() {
            1 => Ok(found.remove(0)),
            count => Err(format!("`{name}` contains this code {count} times, expected once:\n{replace}")),
        }
    }
}

fn site(file: &str, item: &Item, mut edits: Vec<(Range<usize>, String)>) -> Result<Site, String> {
    edits.sort_by_key(|(range, _)| range.start);
    if edits.windows(2).any(|pair| pair[0].0.end > pair[1].0.start) {
        return Err(format!("two edits of `{}` overlap", item.name));
    }
    let has_all =
        |block: &&Range<usize>| edits.iter().all(|(range, _)| block.start <= range.start && range.end <= block.end);
    let block = item.blocks.iter().filter(has_all).min_by_key(|block| block.len()).cloned();
    Ok(Site { file: file.to_string(), edits, block })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sites(file: &str, text: &str, edits: &[(&str, &str)]) -> Result<Vec<Site>, String> {
        let mut mutant = Mutant::control();
        let edit = |(item, replace): &(&str, &str)| Edit {
            item: item.to_string(),
            replace: replace.to_string(),
            with: String::new(),
        };
        mutant.definition.edits = edits.iter().map(edit).collect();
        Anchors::of(&Files::from([(file.to_string(), text.to_string())]))?.sites(&mutant)
    }

    #[test]
    fn an_edit_follows_its_item_through_moves_and_reformatting() {
        let edit = [("Log::close", "sync(a, b);")];
        let before = "impl Log { fn open() { sync(a, b); } fn close() { sync(a, b); } }";
        let after =
            "mod log {\n impl<W> Log<W> {\n /// Closes.\n fn close() {\n sync(\n a, // why\n b,\n );\n }\n }\n}";
        for (file, text) in [("a.rs", before), ("b/c.rs", after)] {
            let found = sites(file, text, &edit).expect("it applies");
            assert_eq!(
                (found[0].file.as_str(), found[0].edits[0].0.start),
                (file, text.rfind("sync").expect("a call"))
            );
        }
    }

    #[test]
    fn an_edit_that_is_stale_ambiguous_or_malformed_is_refused() {
        let refused = |edits: &[(&str, &str)]| sites("a.rs", "fn f() { a(); a(); b(c); }", edits).expect_err("refused");
        assert!(refused(&[("g", "a();")]).contains("no item `g`"));
        assert!(refused(&[("f", "d();")]).contains("0 times"));
        assert!(refused(&[("f", "a();")]).contains("2 times"));
        assert!(refused(&[("f", "b(")]).contains("not balanced"));
        assert!(refused(&[("f", "// nothing")]).contains("no code"));
        assert!(refused(&[("f", "b(c)"), ("f", "c")]).contains("overlap"));
    }
}
