//! The fault `stalled_disk`: no disk operation of a node completes until the fault ends.
//!
//! Its hits are the operations that waited.

use stormglass_world::NodeId;

use super::action::Fault;
use super::declaration::{Declaration, Effects, Form, HARMLESS, Injected, Label, NODE, in_turn, own};
use super::site::Site;
use super::write::node;
use crate::yaml::map;

pub(super) const DECLARATION: Declaration = Declaration {
    key: "stalled_disk",
    about: "Every disk operation blocks until the fault ends.",
    form: Form::Fields(&[NODE]),
    example: "{ node: n1 }",
    read: |given| Some(Fault::StalledDisk { node: given.node() }),
    write: own!(Fault::StalledDisk { node: whose } => map([node(whose)])),
    label: |injection| Label::of_node("stalled disk", injection),
    draw: in_turn(|dice| Fault::StalledDisk { node: dice.node() }),
    effects: Effects {
        injected: Injected::By(|fault, site| Box::pin(inject(site, fault.node().expect("it has a node")))),
        ..HARMLESS
    },
};

async fn inject(site: Site<'_>, node: NodeId) -> u64 {
    let machine = site.machine(node);
    let before = machine.counters().disk.operations();
    machine.disk().stall_micros(site.micros_left());
    site.until_end().await;
    machine.counters().disk.operations() - before
}
