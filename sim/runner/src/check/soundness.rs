//! Checks the integrity of each node's files, with the same checks as `stormglass verify`.
//!
//! ```text
//!   image of n1's disk ──▶ separate machine ──▶ engine::verify ──▶ checksums, key order, filters, totals, manifest and WAL
//! ```
//!
//! Clients notice corruption only if they happen to read it, possibly long after a compaction wrote it. The images are taken
//! once the cluster has quiesced and are verified after the run, so verification does not affect the trace.

use std::path::Path;

use cluster::world::NodeId;
use engine::verify::{Report, verify};
use engine::world::World;

use super::{Anomaly, AnomalyKind, Findings};
use crate::world::{DiskImage, DiskSettings, SoloMachine, SoloWorld};

/// A node's data after the cluster has quiesced.
#[derive(Debug, Clone)]
pub struct NodeAtRest {
    /// The node.
    pub node: NodeId,
    /// Its disk.
    pub image: DiskImage,
}

/// Verifies `directory` in each node's disk image, taken at `at_micros`. The examined count is the number of table blocks,
/// manifest edits and WAL writes read.
pub fn check(nodes: &[NodeAtRest], directory: &Path, at_micros: u64) -> Findings {
    let mut findings = Findings::default();
    for NodeAtRest { node, image } in nodes {
        let machine = SoloMachine::found(image, &image.everything(), DiskSettings::default(), 0);
        let looked = machine.run(0, async |world: SoloWorld| verify(world.disk(), directory, |_, _| ()).await);
        let explanation = match looked {
            Ok(report) => {
                findings.examined += report.blocks + report.edits + report.log_writes;
                let Some(problem) = sentence(&report) else { continue };
                format!("{node}: {problem}")
            }
            Err(error) => format!("{node} cannot be verified: {error}"),
        };
        findings.anomalies.push(Anomaly {
            kind: AnomalyKind::UnsoundFiles,
            key: node.to_string(),
            operations: Vec::new(),
            at_micros,
            behind_micros: None,
            explanation,
        });
    }
    findings
}

/// The first problem, and how many there are.
fn sentence(report: &Report) -> Option<String> {
    let first = report.problems.first()?;
    let place = format!("{} at offset {}, {} bytes", first.file.display(), first.offset, first.length_bytes);
    let others = match report.problems.len() - 1 {
        0 => String::new(),
        others => format!(", and {others} more"),
    };
    Some(format!("{place}: {}{others}", first.what))
}
