//! The fault `directory_error`: calls that name a file or a directory fail, and have no effect.
//!
//! Its hits are the calls that failed. `disk_error` is for the calls on a file that is already open.

use stormglass_runtime::Hit;
use stormglass_world::NodeId;

use super::action::{Fault, ResolvedFault};
use super::declaration::{
    COUNT, Declaration, Draw, Effects, Field, Form, HARMLESS, Injected, Label, NODE, NTH, SHARE, own,
};
use super::site::Site;
use super::write::{hit, node};
use crate::yaml::{field, map, word};

const KEY: &str = "directory_error";

/// The names of the calls, as in a trace.
const OPERATIONS: [&str; 8] = ["open", "create", "rename", "link", "remove", "list", "create_dir", "sync_dir"];

pub(super) const DECLARATION: Declaration = Declaration {
    key: KEY,
    about: "Matching calls on a directory or its entries fail with an I/O error, and have no effect.",
    form: Form::Fields(&[
        NODE,
        Field::optional("operation", "all", "open, create, rename, link, remove, list, create_dir or sync_dir"),
        SHARE,
        NTH,
        COUNT,
    ]),
    example: "{ node: n1, operation: sync_dir, nth: 2 }",
    read: |given| {
        let operation = given.optional("operation", |text| word(text, &OPERATIONS.map(|name| (name, name))));
        let hit = given.hit();
        Some(Fault::DirectoryError { node: given.node(), operation, hit })
    },
    write: own!(Fault::DirectoryError { node: whose, operation, hit: share } => {
        map([Some(node(whose)), operation.map(|name| field("operation", name)), hit(share)].into_iter().flatten())
    }),
    label: |injection| Label::of_node("failing directory calls", injection),
    draw: Draw::By {
        stream: KEY,
        kind: |dice| {
            let operation = dice.rng.chance(2, 3).then(|| dice.one_of(&OPERATIONS));
            Fault::DirectoryError { node: dice.node(), operation, hit: dice.hit() }
        },
    },
    effects: Effects {
        injected: Injected::By(|fault, site| match *fault {
            ResolvedFault::DirectoryError { node, operation, hit } => Box::pin(inject(site, node, operation, hit)),
            _ => unreachable!("a declaration injects its own fault"),
        }),
        ..HARMLESS
    },
};

async fn inject(site: Site<'_>, node: NodeId, operation: Option<&'static str>, hit: Hit) -> u64 {
    let disk = site.machine(node).disk();
    let operations = operation.map_or(OPERATIONS.to_vec(), |only| vec![only]);
    let rule = disk.fail_calls(operations, hit, site.simulator.rng(KEY).fork(&site.end_micros.to_string()));
    site.until_end().await;
    disk.take_down(rule)
}
