//! The client's requests, on keys that exist and values of 100 bytes.
//! Each takes a number, which selects its key.

use cluster::cells::Family;
use cluster::metadata::Conflict;
use stormglass_client::cells::{Address, Rows, Selection};
use stormglass_client::{Client, Item, Level, Patch, Start, Transaction};

use super::cluster::{Cluster, SECOND_MICROS};

/// The keys of each keyspace.
pub(super) const KEYS: u64 = 256;

const VALUE: [u8; 100] = [b'x'; 100];
const PAGE_ROWS: usize = 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Operation {
    Get,
    GetOne,
    GetBatch,
    Put,
    PutOneKey,
    Scan,
    SiblingsUpdate,
    LinearizableGet,
    LinearizablePut,
    LinearizableScan,
    CompareAndSet,
    IncrementOneKey,
    Patch,
    Query,
    IdempotentIncrement,
    IdempotentIncrementOneKey,
    Transaction,
    FeedPut,
    FeedPage,
    PutCell,
    ReadRow,
    Delete,
}

/// With their names in the table. The last removes what the others read.
pub(super) const ALL: [(&str, Operation); 22] = [
    ("get", Operation::Get),
    ("get at one", Operation::GetOne),
    ("get 20 keys", Operation::GetBatch),
    ("put", Operation::Put),
    ("put, all one key", Operation::PutOneKey),
    ("scan 20 rows", Operation::Scan),
    ("siblings get and put", Operation::SiblingsUpdate),
    ("linearizable get", Operation::LinearizableGet),
    ("linearizable put", Operation::LinearizablePut),
    ("linearizable scan 20", Operation::LinearizableScan),
    ("get, compare-and-set", Operation::CompareAndSet),
    ("increment, all one key", Operation::IncrementOneKey),
    ("patch, indexed", Operation::Patch),
    ("query one document", Operation::Query),
    ("idempotent increment", Operation::IdempotentIncrement),
    ("the same, all one key", Operation::IdempotentIncrementOneKey),
    ("transaction, two keys", Operation::Transaction),
    ("put with a feed", Operation::FeedPut),
    ("feed's first page", Operation::FeedPage),
    ("put a cell", Operation::PutCell),
    ("read a row of cells", Operation::ReadRow),
    ("delete", Operation::Delete),
];

pub(super) fn key(number: u64) -> String {
    format!("key-{number:05}")
}

/// Creates the keyspaces that the operations use, and their keys.
pub(super) async fn prepare(cluster: &mut Cluster) {
    cluster.create("siblings", Conflict::Siblings).await;
    cluster.create("registers", Conflict::Linearizable).await;
    cluster.create_documents("documents").await;
    cluster.create_with_feed("orders").await;
    cluster.create_wide("cells", Family::default()).await;
    cluster.simulator.sleep_micros(2 * SECOND_MICROS).await;
    // The first transaction creates the keyspace of the records.
    cluster.run(1, 1, |client, number| Operation::Transaction.run(client, number)).await;
    let fill = async |client: Client, number| {
        for keyspace in ["", "siblings", "registers", "orders"] {
            client.keyspace(keyspace).put(key(number), VALUE).await.unwrap();
        }
        let document = format!(r#"{{"n":{number},"count":0,"text":"{}"}}"#, "x".repeat(70));
        client.keyspace("documents").put(key(number), document).await.unwrap();
        Operation::PutCell.run(client, number).await;
    };
    cluster.run(16, KEYS, fill).await;
}

impl Operation {
    /// Requests with different numbers are different requests.
    pub(super) async fn run(self, client: Client, request: u64) {
        let number = request % KEYS;
        let own = key(number);
        let registers = client.keyspace("registers");
        let documents = client.keyspace("documents");
        let first_of_page = key(number % (KEYS - PAGE_ROWS as u64));
        match self {
            Self::Get => assert!(client.get(own).await.unwrap().is_some()),
            Self::GetOne => assert!(client.get(own).level(Level::ONE).await.unwrap().is_some()),
            Self::GetBatch => {
                let keys = (number..).take(PAGE_ROWS).map(|number| key(number % KEYS));
                for entry in client.get_batch(keys).await.unwrap() {
                    assert!(entry.unwrap().value().is_some());
                }
            }
            Self::Put => _ = client.put(own, VALUE).await.unwrap(),
            Self::PutOneKey => _ = client.put(key(0), VALUE).await.unwrap(),
            Self::Delete => _ = client.delete(own).await.unwrap(),
            Self::Scan | Self::LinearizableScan => {
                let keyspace = if self == Self::Scan { client } else { registers };
                let page = keyspace.scan().from(first_of_page).page_size(PAGE_ROWS).page().await.unwrap();
                assert_eq!(page.rows.len(), PAGE_ROWS);
            }
            Self::SiblingsUpdate => {
                let siblings = client.keyspace("siblings");
                let read = siblings.entry(&own).await.unwrap();
                siblings.put(own, VALUE).context(read.context).await.unwrap();
            }
            Self::LinearizableGet => assert!(registers.get(own).await.unwrap().is_some()),
            Self::LinearizablePut => _ = registers.put(own, VALUE).await.unwrap(),
            Self::CompareAndSet => {
                let version = registers.entry(&own).await.unwrap().version.unwrap();
                registers.put(own, VALUE).if_version(version).await.unwrap();
            }
            Self::IncrementOneKey => _ = registers.increment("counter", 1).await.unwrap(),
            Self::Patch => _ = documents.patch(own, Patch::Merge(r#"{"seen":true}"#.into())).await.unwrap(),
            Self::Query => assert_eq!(documents.query("by-n").equals(number).page().await.unwrap().rows.len(), 1),
            Self::IdempotentIncrement | Self::IdempotentIncrementOneKey => {
                let key = if self == Self::IdempotentIncrement { own } else { key(0) };
                documents.increment_field(key, "count", 1).idempotency_key(request.to_string()).await.unwrap();
            }
            Self::Transaction => {
                let put = |side| Item::put("registers", format!("{side}-{number}"), VALUE.to_vec());
                client.transact(Transaction::new([put("left"), put("right")])).await.unwrap();
            }
            Self::FeedPut => _ = client.keyspace("orders").put(own, VALUE).await.unwrap(),
            Self::PutCell => {
                let address = Address { row: own.into(), family: "f".into(), qualifier: "q".into(), timestamp: 1 };
                client.keyspace("cells").put_cell(&address, VALUE).await.unwrap();
            }
            Self::ReadRow => {
                let row = Selection::of(&Rows::One(own.into()), &[]);
                assert_eq!(client.keyspace("cells").cells(row).await.unwrap().len(), 1);
            }
            Self::FeedPage => {
                let mut feed = client.keyspace("orders").watch(Start::Oldest);
                // The first request only finds the place.
                feed.page().await.unwrap();
                assert!(feed.page().await.unwrap().len() > 1);
            }
        }
    }
}
