//! Released names of types that have since been renamed.
//!
//! The released fault types are in `fault::compat`.

pub use crate::simulation::CampaignResults as Campaign;
