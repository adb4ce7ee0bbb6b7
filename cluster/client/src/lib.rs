//! The Stormglass client, without the storage engine.
//! `requester` builds requests, routes them and reads their replies.

#[doc(hidden)]
pub mod requester;
