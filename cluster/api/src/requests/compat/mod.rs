//! The released encodings of requests and replies.
//! Where one carries a feature in the field of another, only this module knows.

pub(super) mod replies;
pub(super) mod requests;
