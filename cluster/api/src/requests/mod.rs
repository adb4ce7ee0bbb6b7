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
mod builds;
mod codec;
mod compat;
mod condition;
mod cursor;
mod data;
mod describe;
mod feed;
mod migrations;
mod operation;
mod pages;
mod register;
mod register_codec;
mod transaction;
mod witness;
mod write_batch;

use stormglass_metadata::{Answer, command};
use stormglass_protocol::outcome::Error;
use stormglass_protocol::wire;

pub use self::admin::*;
pub use self::backup::*;
pub use self::batch::*;
pub use self::builds::*;
pub use self::codec::{Encoding, Payload, malformed};
pub use self::condition::*;
pub use self::cursor::{Cursor, NotACursor};
pub use self::data::*;
pub use self::describe::{RequestClass, describe_request};
pub use self::feed::*;
pub use self::migrations::MigrationReportRequest;
pub use self::migrations::{MigrationReport, Unconverted};
pub use self::operation::{Access, Operation};
pub use self::pages::*;
pub use self::register::*;
pub use self::transaction::*;
pub use self::witness::*;
pub use self::write_batch::*;
use crate::maintenance::{MaintenanceReply, MaintenanceRequest};

/// A request and the type of its reply.
pub trait Rpc: Into<Request> + Send {
    /// What a successful call returns.
    type Reply: Send;

    const KIND: Kind;

    fn into_reply(reply: Self::Reply) -> Reply;

    /// Fails for the reply to another type of request.
    fn from_reply(reply: Reply) -> Result<Self::Reply, Error>;
}

// With a tag, request and reply are each a `Payload`. Tags are never reused. A request without one has only its released encoding.
codec::table! {
    Get: wire::ClientGet => GetReply;
    Put: Put => WriteReply;
    Delete: wire::ClientDelete => WriteReply;
    Change: Box<wire::ClientChange> => ChangeReply;
    Register: Box<RegisterRequest> => RegisterReply, tag 1;
    Scan: wire::ClientScan => ScanReply;
    Cells: Box<wire::ClientCells> => Box<wire::CellsPage>;
    GetBatch: GetBatch => Vec<Option<Result<GetItemReply, Error>>>;
    PutBatch: PutBatch => Vec<Result<PutItemReply, Error>>;
    Metadata: Box<command::Request> => Answer;
    NodeStatus: NodeStatus => Vec<wire::Fact>;
    IndexStatus: IndexStatus => (Vec<wire::IndexState>, Option<wire::MigrationState>);
    MigrationReport: MigrationReportRequest => MigrationReport;
    SystemTable: SystemTable => (String, Vec<serde_json::Value>);
    Hot: wire::ClientHot => wire::HotState;
    Repair: wire::ClientRepair => wire::RepairState;
    NodeBackup: wire::ClientBackup => wire::BackupState;
    ClusterBackup: Box<BackupRequest> => (BackupReply, wire::BackupState);
    Maintenance: MaintenanceRequest => MaintenanceReply;
    ExchangeMarks: ExchangeMarks => MarksSeen, tag 2;
    ReadPage: ReadPage => Page, tag 3;
    WriteBatch: WriteBatch => WriteOutcomes, tag 4;
    Transact: TransactRequest => TransactReply, tag 5;
    AwaitTransaction: AwaitTransaction => PhaseReply, tag 6;
    ReadFeed: ReadFeed => FeedPage, tag 7;
    BuildStatus: BuildStatus => BuildReport, tag 8;
    BackupHold: HoldRequest => HoldState, tag 9;
}
