//! Shows the progress of the build of a change feed or a unique index.
//! The cluster goes on building if the command is interrupted.

use std::io::IsTerminal;
use std::time::Duration;

use indicatif::ProgressBar;
use stormglass_node::client::BuildProgress;

use crate::data::keys::warn;

/// Polling interval.
const LOOK: Duration = Duration::from_millis(100);

/// An obstacle is reported once it has lasted for this many looks.
const PATIENCE: u32 = 20;

pub(super) struct Building {
    bar: ProgressBar,
    json: bool,
    obstructed_looks: u32,
}

impl Building {
    pub(super) fn new(json: bool) -> Self {
        let bar =
            if json || !std::io::stderr().is_terminal() { ProgressBar::hidden() } else { ProgressBar::new_spinner() };
        Self { bar, json, obstructed_looks: 0 }
    }

    /// Returns when the next look is due.
    pub(super) async fn show(&mut self, progress: &BuildProgress) {
        self.bar.set_message(format!("building: {} rows", progress.rows_seen));
        self.obstructed_looks = if progress.obstacle.is_some() { self.obstructed_looks + 1 } else { 0 };
        if let Some(obstacle) = progress.obstacle.as_ref().filter(|_| self.obstructed_looks == PATIENCE) {
            let warning = format!("the build is waiting, and continues if this command is interrupted: {obstacle}");
            self.bar.suspend(|| warn(&warning, self.json));
        }
        tokio::time::sleep(LOOK).await;
    }
}

impl Drop for Building {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
