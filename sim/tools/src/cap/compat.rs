//! The released method that returns a cell as a [`Plan`].
//!
//! The report itself runs the `Scenario`.

use super::cell::{Cell, Settings};
use crate::scenario::{Plan, ScenarioError};

impl Cell {
    /// The plan parsed from the cell's scenario text. An error indicates a bug in that text.
    pub fn plan(&self, settings: &Settings, run: u64) -> Result<Plan, ScenarioError> {
        Ok(self.scenario(settings, run)?.to_plan())
    }
}
