//! Compaction traffic as CSV: one line per pair of source and target level,
//! starting with flushes from the memtable.

use super::AmplificationFacts;

/// Renders the compaction traffic as CSV with a header line.
pub fn amplification_csv(facts: &AmplificationFacts) -> String {
    let mut text = "from,to,jobs,bytes_moved,bytes_read,bytes_written\n".to_string();
    for way in &facts.ways {
        let from = way.from.map_or("memory".to_string(), |from| from.to_string());
        let figures = [way.jobs, way.bytes_moved, way.bytes_read, way.bytes_written].map(|figure| figure.to_string());
        text += &format!("{from},{},{}\n", way.to, figures.join(","));
    }
    text
}
