//! The named items of a Rust file, and the blocks in them that can hold a run-time switch.
//!
//! Items that macros generate are not seen, and a macro call within a function has no blocks of its own.

use std::ops::Range;

use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use syn::{Block, Expr, ExprClosure, Ident, ImplItem, Signature, TraitItem, Type};

/// A function, method, constant or type.
#[derive(Debug)]
pub(super) struct Item {
    /// `name`, or `Type::name` in an `impl` or a trait. Modules are left out, so that moving an item does not rename it.
    pub(super) name: String,
    /// In bytes, like `blocks`.
    pub(super) range: Range<usize>,
    /// The inside of each block, and the body of each closure, that is evaluated at run time.
    pub(super) blocks: Vec<Range<usize>>,
}

/// The items of a file, without those of its `tests` module.
pub(super) fn items(text: &str) -> Result<Vec<Item>, String> {
    let file: syn::File = syn::parse_str(text).map_err(|error| error.to_string())?;
    Ok(file.items.iter().flat_map(of_item).collect())
}

fn of_item(item: &syn::Item) -> Vec<Item> {
    let plain = |name: &Ident| vec![new("", name, item, None)];
    match item {
        syn::Item::Fn(function) => vec![new("", &function.sig.ident, item, body(&function.sig, &function.block))],
        syn::Item::Const(constant) => plain(&constant.ident),
        syn::Item::Static(constant) => plain(&constant.ident),
        syn::Item::Struct(definition) => plain(&definition.ident),
        syn::Item::Enum(definition) => plain(&definition.ident),
        syn::Item::Mod(module) if module.ident != "tests" => {
            module.content.iter().flat_map(|(_, items)| items).flat_map(of_item).collect()
        }
        syn::Item::Impl(block) => {
            let implemented =
                if let Type::Reference(reference) = &*block.self_ty { &reference.elem } else { &block.self_ty };
            let Type::Path(owner) = &**implemented else { return Vec::new() };
            let owner = owner.path.segments.last().map(|last| format!("{}::", last.ident)).unwrap_or_default();
            let of_member = |member: &ImplItem| match member {
                ImplItem::Fn(method) => Some(new(&owner, &method.sig.ident, member, body(&method.sig, &method.block))),
                ImplItem::Const(constant) => Some(new(&owner, &constant.ident, member, None)),
                _ => None,
            };
            block.items.iter().filter_map(of_member).collect()
        }
        syn::Item::Trait(definition) => {
            let of_member = |member: &TraitItem| {
                let TraitItem::Fn(method) = member else { return None };
                Some(new(&format!("{}::", definition.ident), &method.sig.ident, member, method.default.as_ref()))
            };
            definition.items.iter().filter_map(of_member).collect()
        }
        _ => Vec::new(),
    }
}

fn body<'a>(signature: &Signature, block: &'a Block) -> Option<&'a Block> {
    signature.constness.is_none().then_some(block)
}

fn new(owner: &str, name: &Ident, whole: &impl Spanned, body: Option<&Block>) -> Item {
    let mut blocks = Blocks(Vec::new());
    body.into_iter().for_each(|body| blocks.visit_block(body));
    Item { name: format!("{owner}{name}"), range: whole.span().byte_range(), blocks: blocks.0 }
}

struct Blocks(Vec<Range<usize>>);

impl<'ast> Visit<'ast> for Blocks {
    fn visit_block(&mut self, block: &'ast Block) {
        let braces = block.brace_token.span;
        self.0.push(braces.open().byte_range().end..braces.close().byte_range().start);
        visit::visit_block(self, block);
    }

    // Two versions of a closure have different types, so the switch must be inside it.
    fn visit_expr_closure(&mut self, closure: &'ast ExprClosure) {
        if !matches!(*closure.body, Expr::Block(_)) {
            self.0.push(closure.body.span().byte_range());
        }
        visit::visit_expr_closure(self, closure);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn items_are_named_without_modules_and_only_run_time_code_has_blocks() {
        let text = "const A: u8 = { 1 };\nconst fn b() {}\nmod inner { impl<W> Drop for Log<W> { fn drop(&mut self) { if x { y } z(|a| a) } } }\n\
                    mod tests { fn c() {} }";
        let items = items(text).expect("a file");
        let found: Vec<_> = items.iter().map(|item| (item.name.as_str(), item.blocks.len())).collect();
        assert_eq!(found, [("A", 0), ("b", 0), ("Log::drop", 3)]);
        assert_eq!([1, 2].map(|block| &text[items[2].blocks[block].clone()]), [" y ", "a"]);
    }
}
