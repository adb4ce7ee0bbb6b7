//! The Rust client of the Stormglass database. It needs a tokio runtime.
//!
//! ```no_run
//! use stormglass_client::{Client, Error, Level};
//!
//! # async fn example() -> Result<(), Error> {
//! let client = Client::connect(["127.0.0.1:7101", "127.0.0.1:7102"]).await?;
//! client.put("user:1", "Ada").await?;
//! let name = client.get("user:1").level(Level::All).await?;
//! # Ok(()) }
//! ```
//!
//! Start with [`Client`]. Its methods return [`calls`], which take options and run when they are awaited. Every failure is an [`Error`].
//!
//! The modules, each depending only on those below it:
//!
//! ```text
//!   tls, tls_files   certificates and tokens; the feature `tls` is on by default
//!   builder, seeds   settings, and connecting to addresses
//!   calls            one type for each kind of request, and the operator's requests
//!   client, stream   the shared handle; pages as a stream of items
//!   requester        builds requests, routes them and reads their replies
//! ```

#![warn(missing_docs)]

mod builder;
pub mod calls;
mod client;
pub mod requester;
mod seeds;
mod stream;
#[cfg(feature = "tls")]
pub mod tls;
mod tls_files;

pub use bytes::Bytes;
pub use stormglass_model::documents::{Comparison, Decimal, DocumentError, Patch};
pub use stormglass_model::outcome::{ConsistencyReport, Error, ErrorCode, Level, Outcome};
pub use stormglass_model::versioning::{Expiry, Stamp, TransactionId};
pub use stormglass_model::{cells, limits};
#[doc(inline)]
pub use stormglass_protocol::api::{
    Change, Condition, Cursor, MigrationReport, NotACursor, Requirement, Returned, Unconverted,
};
pub use stormglass_protocol::network::Guard;
pub use stormglass_world::{NodeId, WallTime};

pub use self::builder::Builder;
pub use self::calls::{Detailed, Updated};
pub use self::client::Client;
#[doc(inline)]
pub use self::requester::{
    BatchPut, BuildProgress, Cell, CellPage, Entry, Event, Events, Item, ItemResult, Row, Rows, Search, Start,
    Transacted, Transaction, Versioned, Wanted, Watch, Written,
};
pub use self::seeds::Addresses;
pub use self::stream::Stream;
pub use self::tls_files::TlsFiles;
