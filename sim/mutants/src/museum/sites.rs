//! Every mechanical mutant of the production code that the simulator hosts.
//!
//! ```text
//!   drop         sync();    ─▶   if !is_on(N) { sync(); }
//!   guard        if full    ─▶   if choose(N, full, false)
//!   off-by-one   a < b      ─▶   Tie(N, &a, Less) < b              a + 1   ─▶   a + (if is_on(N) { 0 } else { 1 })
//! ```

use std::collections::BTreeSet;

use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use syn::{BinOp, Expr, Stmt};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::anchor::Files;
use super::items::{Item, items};
use super::mutant::{Definition, Mutant, matches};
use super::switch::Branch;
use crate::Failed;

const PACKAGES: &str = "engine/lsm/* cluster/node/* cluster/raft/* cluster/group/* cluster/metadata/* cluster/model/* \
    cluster/protocol/*";

/// Tests and explorers; code that serves the simulator; and code that runs only outside it.
const LEFT_OUT: &str = "*tests.rs */tests/* */fuzzing/* */explore* */memtable/atomics.rs \
    */invariants* */shadow/* */group/src/sampling.rs */src/api/describe.rs */node/src/interceptor.rs \
    */lsm/src/blocking.rs */lsm/src/open.rs */lsm/src/inspect/* */node/src/config* */node/src/embedded.rs \
    */model/src/items/* */protocol/src/network/*";

/// Names that mark functions, statements and conditions that only serve the simulator or the log.
const INSTRUMENTATION: &str = "probe_named invariant invariants observer shadow shadowed buggify linger \
    interceptor intercepted tracing fmt check_advance check_chosen check_claimed check_declined check_entries_of \
    check_promise check_proposed check_purge check_reload check_reply check_returned check_written";

/// Mechanical mutants have nine digits, which sets them apart from hand-written ones.
pub(super) const NUMBER_MIN: u64 = 100_000_000;

pub(super) fn all(files: &Files) -> Result<Vec<Mutant>, Failed> {
    let is_in = |globs: &str, file: &str| globs.split(' ').any(|glob| matches(glob.as_bytes(), file.as_bytes()));
    let mut mutants = Vec::new();
    for (file, text) in files.iter().filter(|(file, _)| is_in(PACKAGES, file) && !is_in(LEFT_OUT, file)) {
        mutants.extend(of_file(file, text).map_err(|why| Failed::usage(format!("{file} is not valid Rust: {why}")))?);
    }
    mutants.sort_by_key(|mutant| mutant.number);
    mutants.dedup_by_key(|mutant| mutant.number);
    Ok(mutants)
}

pub(super) fn of_file(file: &str, text: &str) -> Result<Vec<Mutant>, String> {
    let mut sites = Sites { file, text, items: items(text)?, numbers: BTreeSet::new(), mutants: Vec::new() };
    sites.items.retain(|item| !item.blocks.is_empty() && !is_instrumentation(&item.name));
    sites.visit_file(&syn::parse_str(text).map_err(|error| error.to_string())?);
    Ok(sites.mutants)
}

struct Sites<'a> {
    file: &'a str,
    text: &'a str,
    /// The functions to mutate.
    items: Vec<Item>,
    numbers: BTreeSet<u32>,
    mutants: Vec<Mutant>,
}

impl Sites<'_> {
    fn code(&self, node: &impl Spanned) -> String {
        self.text[node.span().byte_range()].split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// Puts `template` in place of `node`. In it, `$` is the module of the switch, `#` the mutant's number, and `@` the node.
    fn add(&mut self, kind: &str, change: String, node: &impl Spanned, template: &str) {
        let range = node.span().byte_range();
        let Some(item) = self.items.iter().find(|item| item.range.contains(&range.start)) else { return };
        let identity = [self.file, &item.name, &change].concat().replace([' ', ','], "");
        let hashed = |repeat| (NUMBER_MIN + xxh3_64_with_seed(identity.as_bytes(), repeat) % (9 * NUMBER_MIN)) as u32;
        let number = (0..).map(hashed).find(|number| self.numbers.insert(*number)).expect("the range has no end");
        let code = template.replace('$', "stormglass_world::mutants::").replace('#', &number.to_string());
        let (before, after) = code.split_once('@').expect("a template keeps the node");
        let title = format!("{}:{} {}: {change}", self.file, node.span().start().line, item.name);
        let branch = Branch { number, file: self.file.into(), range, before: before.into(), after: after.into() };
        let definition = Definition { title, ..Definition::default() };
        self.mutants.push(Mutant { name: format!("{number}-{kind}"), number, definition, mechanical: Some(branch) });
    }

    /// A guard is one site, like a statement, so a hash chooses its value. One that binds names can only be false.
    fn add_guard(&mut self, condition: &Expr) {
        let code = self.code(condition);
        let value = !binds(condition) && xxh3_64_with_seed(code.replace([' ', ','], "").as_bytes(), 0) % 2 == 1;
        let template = if binds(condition) { "@ && !$is_on(#)".into() } else { format!("$choose(#, @, {value})") };
        self.add("guard", format!("always {value}: `{code}`"), condition, &template);
    }
}

/// Looks only before the first brace or string, because a block with a probe in it also does other things.
fn is_instrumentation(code: &str) -> bool {
    let head = code.split(['{', '"']).next().unwrap_or_default();
    let mut words = head.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    // Production code has methods named `probe`.
    head.starts_with("probe(")
        || head.ends_with("probe(")
        || words.any(|word| INSTRUMENTATION.split(' ').any(|known| known == word))
}

fn binds(condition: &Expr) -> bool {
    match condition {
        Expr::Binary(chain) => binds(&chain.left) || binds(&chain.right),
        other => matches!(other, Expr::Let(_)),
    }
}

impl<'ast> Visit<'ast> for Sites<'_> {
    fn visit_stmt(&mut self, statement: &'ast Stmt) {
        use Expr::{Assign, Await, Binary, Call, MethodCall, Try};
        if let Stmt::Expr(Assign(_) | Await(_) | Binary(_) | Call(_) | MethodCall(_) | Try(_), Some(_)) = statement {
            if is_instrumentation(&self.code(statement)) {
                return;
            }
            // A borrow or a lock that ends only sometimes rarely compiles.
            if !self.code(statement).starts_with("drop(") {
                self.add("drop", format!("without `{}`", self.code(statement)), statement, "if !$is_on(#) { @ }");
            }
        }
        if !matches!(statement, Stmt::Item(_)) {
            visit::visit_stmt(self, statement);
        }
    }

    fn visit_expr_if(&mut self, branch: &'ast syn::ExprIf) {
        let only_reports = branch.then_branch.stmts.iter().all(|statement| is_instrumentation(&self.code(statement)));
        if only_reports && branch.else_branch.is_none() {
            return;
        }
        if !is_instrumentation(&self.code(&branch.cond)) {
            self.add_guard(&branch.cond);
        } else if !self.code(&branch.cond).contains("||") {
            return branch.else_branch.iter().for_each(|(_, otherwise)| self.visit_expr(otherwise));
        }
        visit::visit_expr_if(self, branch);
    }

    fn visit_pat_guard(&mut self, arm: &'ast syn::PatGuard) {
        self.add_guard(&arm.guard);
        visit::visit_pat_guard(self, arm);
    }

    fn visit_expr_binary(&mut self, binary: &'ast syn::ExprBinary) {
        let (less, greater) = ("$Tie(#, &(@), std::cmp::Ordering::Less)", "$Tie(#, &(@), std::cmp::Ordering::Greater)");
        let (change, node, template) = match binary.op {
            BinOp::Lt(_) => ("<= for <", &binary.left, less),
            BinOp::Le(_) => ("< for <=", &binary.left, greater),
            BinOp::Gt(_) => (">= for >", &binary.left, greater),
            BinOp::Ge(_) => ("> for >=", &binary.left, less),
            BinOp::Add(_) | BinOp::Sub(_) if self.code(&binary.right) == "1" => {
                ("0 for the last 1", &binary.right, "(if $is_on(#) { 0 } else { @ })")
            }
            _ => return visit::visit_expr_binary(self, binary),
        };
        self.add("off-by-one", format!("{change} in `{}`", self.code(binary)), node, template);
        visit::visit_expr_binary(self, binary);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_production_code_that_runs_has_sites() {
        let text = "const A: u8 = B + 1; const fn b() { c(); } mod tests { fn d() { e(); } }
            fn f() { if g < h { probe(i); } invariant(j, || k < l); if let Some(m) = n { sync(m)?; return; } }";
        let mutants = of_file("a.rs", text).expect("Rust");
        let titles: Vec<&str> = mutants.iter().map(|mutant| mutant.definition.title.as_str()).collect();
        assert_eq!(titles, ["a.rs:2 f: always false: `let Some(m) = n`", "a.rs:2 f: without `sync(m)?;`"]);
    }
}
