//! Converts the version of a row to and from its form in a message.
//! Only the number of the node can be out of range.

use stormglass_model::versioning::Stamp;
use stormglass_world::NodeId;

use super::Version;

impl From<Stamp> for Version {
    fn from(stamp: Stamp) -> Self {
        Self { time: stamp.time, node: u32::from(stamp.node.0) }
    }
}

impl TryFrom<Version> for Stamp {
    type Error = std::num::TryFromIntError;

    fn try_from(version: Version) -> Result<Self, Self::Error> {
        Ok(Self { time: version.time, node: NodeId(u16::try_from(version.node)?) })
    }
}
