//! The measured error of the capacity against real nodes.
//! `.ci/capacity.py --record` writes the table that the page quotes.

use reports::advice::Section;

const RECORD: &str = include_str!("../../accuracy.md");

/// The position of the error among a row's cells.
const ERROR: usize = 3;

/// The cells of each workload.
fn rows() -> Vec<Vec<String>> {
    let lines = RECORD.lines().filter(|line| line.starts_with('|')).skip(2);
    lines.map(|line| line.trim_matches('|').split('|').map(|cell| cell.trim().to_string()).collect()).collect()
}

fn errors_percent() -> Vec<i32> {
    rows().iter().filter_map(|row| row.get(ERROR)?.strip_suffix('%')?.parse().ok()).collect()
}

pub(super) fn sentence() -> String {
    let errors = errors_percent();
    format!(
        "On three real nodes, with {} workloads bound by links, disks or CPUs, the error of the healthy capacity was between {:+}% \
         and {:+}%. Latencies, faults and machines with several cores have not been compared.",
        errors.len(),
        errors.iter().min().unwrap_or(&0),
        errors.iter().max().unwrap_or(&0)
    )
}

pub(super) fn section() -> Section {
    let is_prose = |line: &&str| !line.is_empty() && !line.starts_with(['#', '|']);
    Section {
        heading: "Error against real nodes",
        paragraphs: vec![RECORD.lines().filter(is_prose).collect::<Vec<_>>().join(" ")],
        columns: vec!["limit and workload", "#predicted", "#real", "#error", "predicted limit", "real link, disk, CPU"],
        rows: rows(),
        is_detail: true,
        ..Section::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_record_has_six_complete_rows() {
        let errors = errors_percent();
        assert_eq!(errors.len(), 6, "{errors:?}");
        let section = section();
        assert!(section.rows.iter().all(|row| row.len() == section.columns.len()), "{section:?}");
    }
}
