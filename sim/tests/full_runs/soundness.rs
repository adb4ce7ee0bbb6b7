//! Verifies a node's files from a disk image.

use std::path::Path;

use cluster::world::NodeId;
use engine::{Db, Options};
use sim::check::Findings;
use sim::check::soundness::{NodeAtRest, check};
use sim::world::{DiskSettings, SoloMachine, SoloWorld};

/// A machine whose engine has flushed one write and logged another.
fn machine() -> SoloMachine {
    let machine = SoloMachine::new(DiskSettings::default(), 1);
    machine.run(1, async |world: SoloWorld| {
        let (db, _) = Db::open(world, Path::new("/data"), Options::default()).await.expect("it opens");
        db.put(b"storm", b"glass").await.expect("the write succeeds");
        db.flush().await.expect("it is flushed");
        db.put(b"rain", b"bow").await.expect("the write succeeds");
        db.close().await.expect("it closes");
    });
    machine
}

fn judge(machine: &SoloMachine) -> Findings {
    check(&[NodeAtRest { node: NodeId(1), image: machine.image() }], Path::new("/data"), 5)
}

#[test]
fn files_that_an_engine_wrote_are_sound() {
    let findings = judge(&machine());
    assert_eq!(findings.anomalies, []);
    assert!(findings.examined >= 3, "a block, an edit, a write: {}", findings.examined);
}

#[test]
fn one_flipped_bit_in_a_table_is_found_and_placed() {
    let machine = machine();
    let files = machine.files_in(Path::new("/data"));
    let (table, _, _) =
        files.iter().find(|(path, _, _)| path.extension().is_some_and(|end| end == "sst")).expect("a table");
    assert!(machine.rot(table, 3, 4));
    let findings = judge(&machine);
    let [anomaly] = &findings.anomalies[..] else { panic!("{findings:?}") };
    assert!(anomaly.explanation.starts_with("n1: /data/table-"), "{}", anomaly.explanation);
}
