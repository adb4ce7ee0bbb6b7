//! This package has no modules. Its manifest lists the features that the workspace as a whole enables in shared dependencies.
//!
//! Cargo chooses features from the selected packages alone, so `-p engine` and `-p sim` would each compile their own `tokio`, and
//! everything above it. The lowest packages depend on this one, which gives every selection the same set. They do so only under
//! `cfg(stormglass_checkout)`, which `.cargo/config.toml` sets, so programs that use the libraries get none of these features.
//!
//! `sim/tests/features.rs` names what the list lacks.
