//! Merging of sorted sources, and version retention.
//!
//! ```text
//!   heap           k-way merging cursor
//!   fragments      range tombstones as disjoint ranges, for one reader
//!   stripes        range tombstones grouped by snapshot stripe, for flushes and compactions
//!   segment_tree   range tombstone lookups at any sequence
//!   retain         which versions a flush or a compaction must keep
//! ```

mod fragments;
mod heap;
pub(crate) mod retain;
mod segment_tree;
mod stripes;

pub(crate) use fragments::Fragments;
pub(crate) use heap::MergeCursor;
pub(crate) use segment_tree::SegmentTree;
pub(crate) use stripes::Stripes;
