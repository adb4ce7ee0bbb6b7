//! Released functions that the server no longer uses.
//! They keep the meaning that they had in their release.

use stormglass_node::Feature;

use crate::Error;
use crate::admin::Admin;
use crate::members::Dial;

impl<W: Dial> Admin<W> {
    /// Whether the cluster version is at least 3. See [`Admin::supports`].
    pub async fn is_upgraded(&mut self) -> Result<bool, Error> {
        self.supports(Feature::Handover).await
    }

    /// Fails below cluster version 3. See [`Admin::require`].
    pub async fn require_upgrade(&mut self) -> Result<(), Error> {
        self.require(Feature::Handover).await
    }
}
