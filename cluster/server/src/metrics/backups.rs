//! The metrics of scheduled backups and of the backup store.
//! Each has samples only on a node that is configured for it.

use super::{Metric, counter, gauge, if_known, label};
use crate::archive::Report;

pub(super) fn of(report: &Report, now_micros: u64) -> [Metric; 7] {
    let failures = report.failures.iter().map(|(task, count)| (label("task", task.as_str()), *count as f64));
    let failing =
        report.failures.keys().map(|task| (label("task", task.as_str()), f64::from(report.failing.contains(task))));
    [
        gauge(
            "backup_interval_seconds",
            "The configured time between backups.",
            if_known(report.interval.map(|interval| interval.as_secs_f64())),
        ),
        counter(
            "backup_failures",
            "Failed attempts, by task: schedule, upload, prune_folder or prune_store.",
            failures.collect(),
        ),
        gauge("backup_failing", "1 if the last attempt of the task failed.", failing.collect()),
        gauge(
            "stored_backups",
            "Complete backups of this cluster in the bucket.",
            if_known(report.stored.map(|count| count as f64)),
        ),
        gauge(
            "stored_degraded_backups",
            "Complete backups in the bucket that may lack writes which a quorum acknowledged.",
            if_known(report.stored_degraded.map(|count| count as f64)),
        ),
        gauge(
            "stored_backup_age_seconds",
            "Age of the newest complete backup in the bucket; the time since the node started while it knows of none.",
            if_known(report.stored_micros.map(|micros| now_micros.saturating_sub(micros) as f64 / 1e6)),
        ),
        counter(
            "backup_uploaded_bytes",
            "Bytes that this node has copied to the bucket.",
            if_known(report.stored_micros.map(|_| report.bytes_uploaded as f64)),
        ),
    ]
}
