//! Request-response messaging over an unreliable network: reply matching and deduplication.
//!
//! ```text
//!   coordinator ── Exchange 17: ReplicaGet ──▶ n2, n3, n4        replies that echo 17 are queued in the exchange;
//!               ◀── 17: ReplicaReply (n3), (n2) ──               replies that arrive after it is dropped are ignored
//!
//!   client c7 ── request 41 ──▶ node          the request runs once; [`Duplicates`] drops duplicates
//! ```
//!
//! A put between nodes gets one reply ([`RecentRequests`]), so that a rejected duplicate is not mistaken for the original. A client
//! request runs once ([`Duplicates`]), because each execution would get a new stamp.
//! This module never retries; only the caller knows whether that is safe.

mod duplicates;
mod exchange;
mod history;
mod join;
mod lineage;
mod recent;
mod request_numbers;

pub use duplicates::{Duplicates, WINDOW as DUPLICATES_WINDOW};
pub use exchange::{Exchange, Exchanges};
pub use history::HISTORY_LENGTH;
pub use join::together;
pub use lineage::{Contact, Lineage};
pub use recent::RecentRequests;
pub use request_numbers::{Numbered, RequestNumbers, new_origin};
