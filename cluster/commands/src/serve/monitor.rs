//! Probes a node's disk, and logs its engine failures and rebuild progress.
//!
//! ```text
//!   writes have stopped           ERROR, once
//!   the disk hangs or fails       WARN, and INFO when that ends
//!   rows cannot be read           ERROR, once per location
//!   a flush or compaction failed  WARN; retried several times a second, so logged only for a new reason or after a quiet period
//!   there is no cluster yet       INFO, with the reason, once it is the same for two polls
//!   a rebuild is running          INFO, at the start, every ten seconds and at the end
//! ```
//!
//! The engine counts its failures. Polling once a second is enough for an operator and adds no cost to requests.

use std::sync::Arc;
use std::time::Duration;

use stormglass_node::node::Node;

/// Polling interval.
const LOOK: Duration = Duration::from_secs(1);

/// The interval between disk probes.
const PROBE_INTERVAL: Duration = Duration::from_secs(5);

/// Polls between samples for the last hour's metrics.
const LOOKS_A_SAMPLE: u64 = 5;

/// Polls between rebuild progress messages.
const FILLING_LOOKS: u32 = 10;

/// What has already been logged.
#[derive(Default)]
pub(crate) struct Watch {
    has_stopped: bool,
    has_disk_fault: bool,
    jobs_failed: u64,
    /// The current job failure, without file numbers, which differ each time; `None` if no job failed between the last two polls.
    job_failure: Option<String>,
    /// Why the cluster has not formed: the reason at the last poll, and the last one logged.
    waits_for: (Option<Arc<String>>, Option<Arc<String>>),
    /// Polls since the last rebuild progress message; `None` if no rebuild is running.
    filling: Option<u32>,
}

impl Watch {
    /// Polls until the node stops. The data and the backups may be on different disks, and either may hang.
    pub(crate) async fn run(&mut self, node: &Node) {
        let probing = async {
            loop {
                tokio::time::sleep(if node.disk_fault().is_some() { LOOK } else { PROBE_INTERVAL }).await;
                node.probe_disk().await;
            }
        };
        let surveying = async {
            loop {
                node.survey_backups().await;
                tokio::time::sleep(LOOK).await;
            }
        };
        tokio::join!(self.keep_looking(node), probing, surveying);
    }

    async fn keep_looking(&mut self, node: &Node) {
        for looks in (0..LOOKS_A_SAMPLE).cycle() {
            self.look(node);
            if looks == 0 {
                node.take_sample();
            }
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Logs what has changed since the last poll.
    pub(crate) fn look(&mut self, node: &Node) {
        for failure in node.take_read_failures() {
            tracing::error!(
                "stored rows cannot be read: {failure}; other replicas serve them. Locate the corruption with `stormglass verify`"
            );
        }
        let engine = node.engine_statistics();
        if let Some(failure) = self.new_job_failure(engine.jobs_failed, engine.last_failure) {
            tracing::warn!("a flush or compaction failed and will be retried: {failure}");
        }
        let before = std::mem::replace(&mut self.waits_for.0, node.waits_for());
        let told = &mut self.waits_for.1;
        if let Some(reason) =
            self.waits_for.0.as_ref().filter(|now| Some(*now) == before.as_ref() && Some(*now) != told.as_ref())
        {
            tracing::info!("waiting for the cluster to form: {reason}");
            *told = Some(reason.clone());
        }
        self.look_at_filling(node);
        match (node.disk_fault(), self.has_disk_fault) {
            (Some(fault), false) => {
                tracing::warn!("{fault}");
                self.has_disk_fault = true;
            }
            (None, true) => {
                tracing::info!("the disk works again");
                self.has_disk_fault = false;
            }
            _ => {}
        }
        if !self.has_stopped
            && let Some(cause) = node.poisoned()
        {
            self.has_stopped = true;
            if node.needs_reopening() {
                let remedy = "Free space or fix the disk; the node then recovers by itself";
                tracing::error!("this node is now read-only: {cause}. {remedy}");
            } else {
                tracing::error!("this node needs an operator: {cause}");
            }
        }
    }

    fn look_at_filling(&mut self, node: &Node) {
        match (node.filling(), self.filling) {
            (Some(progress), None) => {
                tracing::info!("streaming partitions from other replicas: {progress}");
                self.filling = Some(0);
            }
            (Some(progress), Some(looks)) if looks + 1 >= FILLING_LOOKS => {
                tracing::info!("streaming: {progress}");
                self.filling = Some(0);
            }
            (Some(_), Some(looks)) => self.filling = Some(looks + 1),
            (None, Some(_)) => {
                tracing::info!("finished streaming partitions");
                self.filling = None;
            }
            (None, None) => {}
        }
    }

    fn new_job_failure(&mut self, failed: u64, last: Option<String>) -> Option<String> {
        let has_failed = failed > std::mem::replace(&mut self.jobs_failed, failed);
        let last = last.filter(|_| has_failed);
        let reason = last.as_ref().map(|last| last.chars().filter(|letter| !letter.is_ascii_digit()).collect());
        let is_new = reason != self.job_failure;
        self.job_failure = reason;
        last.filter(|_| is_new)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_job_failure_is_logged_once_until_it_succeeds() {
        let mut watch = Watch::default();
        let full = |table: u32| Some(format!("append table-{table}.sst: no space left"));
        assert_eq!(watch.new_job_failure(0, None), None);
        assert_eq!(watch.new_job_failure(3, full(7)), full(7));
        assert_eq!(watch.new_job_failure(8, full(12)), None);
        assert_eq!(watch.new_job_failure(9, Some("corrupt".to_string())), Some("corrupt".to_string()));
        assert_eq!(watch.new_job_failure(9, Some("corrupt".to_string())), None, "nothing has failed since");
        assert_eq!(watch.new_job_failure(10, Some("corrupt".to_string())), Some("corrupt".to_string()));
    }
}
