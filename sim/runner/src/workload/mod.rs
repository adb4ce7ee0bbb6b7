//! Workload generation: the choice of keys for client operations.
//!
//! Choices depend only on the plan and the seed, never on responses, so a correct and a faulty database receive the same workload.

pub mod keys;
