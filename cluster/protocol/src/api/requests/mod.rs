//! The requests that a node serves for clients and for other nodes, each with the type of its reply.
//!
//! ```text
//!   Client::call(request) ─▶ Request ─▶ over the network: codec.rs ─▶ Handler::handle ─▶ Reply ─▶ the request's reply type
//! ```
//!
//! A new request gets a file here, a line with the next tag in the table below, a name in `describe.rs`, and a line in each match of
//! `service/router.rs`.

mod admin;
mod backup;
mod batch;
mod batch_codec;
mod builds;
mod condition;
mod cursor;
mod data;
mod data_codec;
mod feed;
mod migrations;
mod operation;
mod pages;
mod payload;
mod register;
mod register_codec;
mod table;
mod transaction;
mod witness;
mod write_batch;

use stormglass_metadata as metadata;
use stormglass_metadata::Answer;
use stormglass_model::outcome::Error;

use crate::wire;

pub use self::admin::*;
pub use self::backup::*;
pub use self::batch::*;
pub use self::builds::*;
pub use self::condition::*;
pub use self::cursor::{Cursor, NotACursor};
pub use self::data::*;
pub use self::feed::*;
pub use self::migrations::MigrationReportRequest;
pub use self::migrations::{MigrationReport, Unconverted};
pub use self::operation::{Access, Operation};
pub use self::pages::*;
pub use self::payload::{Payload, malformed};
pub(crate) use self::payload::{json, unknown_request};
pub use self::register::*;
pub use self::transaction::*;
pub use self::witness::*;
pub use self::write_batch::*;
use super::maintenance::{MaintenanceReply, MaintenanceRequest};

/// A request and the type of its reply.
pub trait Rpc: Into<Request> + Send {
    /// What a successful call returns.
    type Reply: Send;

    const KIND: Kind;

    fn into_reply(reply: Self::Reply) -> Reply;

    /// Fails for the reply to another type of request.
    fn from_reply(reply: Reply) -> Result<Self::Reply, Error>;
}

// Tags are never reused.
table::table! {
    Register: Box<RegisterRequest> => RegisterReply, tag 1;
    ExchangeMarks: ExchangeMarks => MarksSeen, tag 2;
    ReadPage: ReadPage => Page, tag 3;
    WriteBatch: WriteBatch => WriteOutcomes, tag 4;
    Transact: TransactRequest => TransactReply, tag 5;
    AwaitTransaction: AwaitTransaction => PhaseReply, tag 6;
    ReadFeed: ReadFeed => FeedPage, tag 7;
    BuildStatus: BuildStatus => BuildReport, tag 8;
    BackupHold: HoldRequest => HoldState, tag 9;
    Get: wire::ClientGet => GetReply, tag 10;
    Put: Put => WriteReply, tag 11;
    Delete: wire::ClientDelete => WriteReply, tag 12;
    Change: Box<wire::ClientChange> => ChangeReply, tag 13;
    Scan: wire::ClientScan => ScanReply, tag 14;
    Cells: Box<wire::ClientCells> => Box<wire::CellsPage>, tag 15;
    GetBatch: GetBatch => Vec<Option<Result<GetItemReply, Error>>>, tag 16;
    PutBatch: PutBatch => Vec<Result<WriteReply, Error>>, tag 17;
    Metadata: Box<metadata::Request> => Answer, tag 18;
    NodeStatus: NodeStatus => Vec<wire::Fact>, tag 19;
    IndexStatus: IndexStatus => (Vec<wire::IndexState>, Option<wire::MigrationState>), tag 20;
    MigrationReport: MigrationReportRequest => MigrationReport, tag 21;
    SystemTable: SystemTable => (String, Vec<serde_json::Value>), tag 22;
    Hot: wire::ClientHot => wire::HotState, tag 23;
    Repair: wire::ClientRepair => wire::RepairState, tag 24;
    NodeBackup: wire::ClientBackup => wire::BackupState, tag 25;
    ClusterBackup: Box<BackupRequest> => (BackupReply, wire::BackupState), tag 26;
    Maintenance: MaintenanceRequest => MaintenanceReply, tag 27;
}
