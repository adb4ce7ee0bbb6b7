//! The released encodings of requests and replies, for peers that predate cluster version 5.
//! Where one carries a feature in the field of another, only this module knows.

mod batches;
pub(super) mod replies;
pub(super) mod requests;
