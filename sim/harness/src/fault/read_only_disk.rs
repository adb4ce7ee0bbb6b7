//! The fault `read_only_disk`: a node's disk refuses every write until the fault ends.
//!
//! Its hits are the calls that failed.

use stormglass_runtime::DiskSettings;
use stormglass_world::NodeId;

use super::action::Fault;
use super::declaration::{Declaration, Effects, Form, HARMLESS, Injected, Label, NODE, in_turn, own};
use super::site::Site;
use super::write::node;
use crate::yaml::map;

pub(super) const DECLARATION: Declaration = Declaration {
    key: "read_only_disk",
    about: "The disk is mounted read-only.",
    form: Form::Fields(&[NODE]),
    example: "{ node: n1 }",
    read: |given| Some(Fault::ReadOnlyDisk { node: given.node() }),
    write: own!(Fault::ReadOnlyDisk { node: whose } => map([node(whose)])),
    label: |injection| Label::of_node("read-only disk", injection),
    draw: in_turn(|dice| Fault::ReadOnlyDisk { node: dice.node() }),
    effects: Effects {
        owns: Some("mount"),
        injected: Injected::By(|fault, site| Box::pin(inject(site, fault.node().expect("it has a node")))),
        ..HARMLESS
    },
};

async fn inject(site: Site<'_>, node: NodeId) -> u64 {
    let machine = site.machine(node);
    let disk = machine.disk();
    disk.set(DiskSettings { read_only: true, ..disk.settings() });
    let before = machine.counters().disk.faults_injected;
    site.until_end().await;
    disk.set(DiskSettings { read_only: false, ..disk.settings() });
    machine.counters().disk.faults_injected - before
}
