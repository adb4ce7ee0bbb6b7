//! The state of one cluster backup on a node: which stage the client has asked for, and which is done.
//!
//! A stage begins only when the client asks for it, which it does once every node has finished the previous one.

use std::time::Duration;

use engine::world::Instant;

use crate::backup::{BackupReply, BackupRequest, HoldStage, HoldState};

/// A checkpoint is released when the client has been silent for this long.
const CLIENT_TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    Checkpoint,
    Copy,
    Commit,
}

impl Stage {
    pub(super) fn of(request: &BackupRequest) -> Self {
        match request {
            BackupRequest::Checkpoint { .. } => Self::Checkpoint,
            BackupRequest::Copy { .. } => Self::Copy,
            BackupRequest::Commit { .. } => Self::Commit,
        }
    }
}

#[derive(Debug)]
pub(super) struct Job {
    id: u64,
    asked: Stage,
    asked_at: Instant,
    done: Option<Stage>,
    failure: Option<BackupReply>,
    /// What the other nodes are told.
    pub(super) hold: HoldState,
}

impl Job {
    pub(super) fn new(id: u64, now: Instant) -> Self {
        let hold = HoldState { stage: HoldStage::Begun.into(), ..HoldState::default() };
        Self { id, asked: Stage::Checkpoint, asked_at: now, done: None, failure: None, hold }
    }

    pub(super) fn id(&self) -> u64 {
        self.id
    }

    /// Records a request, and answers it.
    pub(super) fn ask(&mut self, stage: Stage, now: Instant) -> BackupReply {
        (self.asked, self.asked_at) = (self.asked.max(stage), now);
        let progress = if self.done >= Some(stage) { BackupReply::Done } else { BackupReply::Working };
        self.failure.clone().unwrap_or(progress)
    }

    pub(super) fn finish(&mut self, stage: Stage) {
        self.done = Some(stage);
    }

    pub(super) fn fail(&mut self, reply: BackupReply) {
        self.failure = Some(reply);
        self.hold.set_stage(HoldStage::Failed);
    }

    /// Whether it has work to do in the backup folder. Otherwise a new job may replace it.
    pub(super) fn is_writing(&self) -> bool {
        self.failure.is_none() && self.asked > Stage::Checkpoint && self.done < Some(self.asked)
    }

    pub(super) fn is_abandoned(&self, now: Instant) -> bool {
        now.saturating_since(self.asked_at) > CLIENT_TIMEOUT
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_waits_for_its_client_between_stages_but_not_forever() {
        let start = Instant::from_micros(0);
        let mut job = Job::new(7, start);
        job.finish(Stage::Checkpoint);
        assert!(!job.is_writing() && job.is_abandoned(start + CLIENT_TIMEOUT * 2));
        assert_eq!(job.ask(Stage::Copy, start + CLIENT_TIMEOUT), BackupReply::Working);
        assert!(!job.is_abandoned(start + CLIENT_TIMEOUT * 2));
        assert_eq!(job.ask(Stage::Checkpoint, start), BackupReply::Done);
        assert!(job.is_writing(), "a delayed request does not undo a later one");
        job.finish(Stage::Copy);
        assert!(!job.is_writing());
    }
}
