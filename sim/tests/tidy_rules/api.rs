//! A new public type can gain fields and variants: it has a private field, is `#[non_exhaustive]`, or is hidden from the documentation.
//!
//! A released type is recognized by its shape, which is its name with those of its fields or variants. So it may move to any package,
//! and take a new name if it is re-exported under the former one.

use std::collections::BTreeSet;

use syn::{Attribute, Item, Meta, Visibility};

use super::Violation;
use super::source::Source;

/// The exhaustive public types in the libraries among `sources` whose shapes are not among the lines of `released`.
pub(crate) fn new_exhaustive_types(sources: &[Source], released: &str) -> Vec<Violation> {
    let released: BTreeSet<&str> = released.lines().collect();
    let is_library = |source: &&Source| {
        source.path.starts_with(&format!("{}/src/", source.package())) && !source.path.contains("/src/bin/")
    };
    let parse = |source: &Source| syn::parse_file(&source.text).expect("the source parses");
    let files: Vec<_> = sources.iter().filter(is_library).map(|source| (source, parse(source))).collect();
    let hidden: Vec<String> = files.iter().flat_map(|(source, file)| hidden_modules(&source.path, file)).collect();
    let is_released = |shape: &str| {
        let (name, members) = shape.split_once(' ').unwrap_or((shape, ""));
        released.contains(shape)
            || former_names(sources, name).any(|former| released.contains(format!("{former} {members}").as_str()))
    };
    let mut violations = Vec::new();
    for (source, file) in &files {
        let module = module_of(&source.path);
        if hidden.iter().any(|hidden| module.starts_with(hidden)) {
            continue;
        }
        for shape in shapes(&file.items).into_iter().filter(|shape| !is_released(shape)) {
            let name = shape.split(' ').next().unwrap_or_default();
            let declares =
                |line: &str| ["struct", "enum"].iter().any(|kind| line.contains(&format!("pub {kind} {name}")));
            let line = source.code.lines().position(declares).unwrap_or(0) + 1;
            let remedy = format!(
                "`{name}` is public and exhaustive, but not a released type; add `#[non_exhaustive]`, or `#[doc(hidden)]` if it is \
                 only for another package"
            );
            violations.push(Violation::new(&source.path, line, remedy));
        }
    }
    violations
}

/// The names under which a type is re-exported, as in `pub use Name as Former;`.
fn former_names<'a>(sources: &'a [Source], name: &str) -> impl Iterator<Item = &'a str> {
    let renamed = format!("{name} as ");
    let lines = sources.iter().flat_map(|source| source.code.lines()).filter(|line| line.starts_with("pub use "));
    lines.filter_map(move |line| line.split_once(&renamed)?.1.split([';', ',', '}']).next())
}

/// The folder of a file's submodules, with a final slash.
fn module_of(path: &str) -> String {
    let folder = ["/lib.rs", "/mod.rs", ".rs"].iter().find_map(|end| path.strip_suffix(end));
    format!("{}/", folder.unwrap_or(path))
}

fn hidden_modules(path: &str, file: &syn::File) -> Vec<String> {
    let declared = file.items.iter().filter_map(|item| match item {
        Item::Mod(module) if is_hidden(&module.attrs) => Some(format!("{}{}/", module_of(path), module.ident)),
        _ => None,
    });
    declared.chain(is_hidden(&file.attrs).then(|| module_of(path))).collect()
}

fn is_hidden(attributes: &[Attribute]) -> bool {
    let hides = |meta: &Meta| matches!(meta, Meta::List(list) if list.path.is_ident("doc") && list.tokens.to_string() == "hidden");
    attributes.iter().any(|attribute| hides(&attribute.meta))
}

fn is_frozen(visibility: &Visibility, attributes: &[Attribute]) -> bool {
    let is_open = attributes.iter().any(|attribute| attribute.path().is_ident("non_exhaustive"));
    matches!(visibility, Visibility::Public(_)) && !is_open && !is_hidden(attributes)
}

/// The shape of each exhaustive public type.
fn shapes(items: &[Item]) -> Vec<String> {
    let mut found = Vec::new();
    for item in items {
        let (name, mut members): (_, Vec<String>) = match item {
            Item::Enum(item) if is_frozen(&item.vis, &item.attrs) => {
                (&item.ident, item.variants.iter().map(|variant| variant.ident.to_string()).collect())
            }
            Item::Struct(item)
                if is_frozen(&item.vis, &item.attrs)
                    && item.fields.iter().all(|field| is_frozen(&field.vis, &field.attrs)) =>
            {
                let name = |(position, field): (usize, &syn::Field)| {
                    field.ident.as_ref().map_or(position.to_string(), ToString::to_string)
                };
                (&item.ident, item.fields.iter().enumerate().map(name).collect())
            }
            Item::Mod(module) if !is_hidden(&module.attrs) => {
                found.extend(module.content.iter().flat_map(|(_, items)| shapes(items)));
                continue;
            }
            _ => continue,
        };
        members.sort();
        members.insert(0, name.to_string());
        found.push(members.join(" "));
    }
    found
}
