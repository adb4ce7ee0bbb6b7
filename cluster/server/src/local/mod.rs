//! The databases of `stormglass local`. Not a stable API.
//!
//! Each is an ordinary node with one partition and no network, so requests pass through the same service as in production. As in
//! DynamoDB Local, each pair of access key and region has its own, unless all share one.

mod disk;
mod world;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use engine::world::real::RealWorld;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use stormglass_dynamodb::{Endpoint, Error, ErrorKind};
use stormglass_node::config::NodeConfig;
use stormglass_node::metadata::{Founding, Member};
use stormglass_node::node::Node;
use stormglass_node::wire::SPEAK_VERSION;
use stormglass_world::{Disk, World};
use tokio::sync::Mutex;

const SHARED: &str = "shared-local-instance";
const LOCK_FILE: &str = "stormglass-local.lock";
const DATABASES_MAX: usize = 256;
const NAME_BYTES_MAX: usize = 240;

/// The bytes of an access key or a region that are escaped in the name of a directory.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-');

/// Nothing listens on the address.
const CONFIG: &str = "node: n1\ndata: /data\nlisten: 127.0.0.1:1\nmemory_bytes: 64MiB\nwal_segment_bytes: 4MiB\n";

const POLL: Duration = Duration::from_millis(1);
const ELECTION_TIMEOUT: Duration = Duration::from_secs(5);

/// A node with its endpoint.
pub(crate) struct Database {
    pub(crate) node: Node,
    pub(crate) endpoint: Endpoint,
}

/// The open databases of one process.
pub struct Databases {
    /// `None` keeps them in memory.
    directory: Option<PathBuf>,
    /// Keeps other processes out of the directory. A database's own lock would be found only by its first request.
    _lock: Option<<<RealWorld as World>::Disk as Disk>::Lock>,
    shared: Option<Arc<Database>>,
    separate: Arc<Mutex<BTreeMap<String, Arc<Database>>>>,
}

impl Databases {
    /// Keeps them in `directory`, or else in memory. A shared database is opened now, and any other by its first request.
    ///
    /// # Errors
    ///
    /// Why the directory cannot be locked, or the shared database cannot be opened.
    pub async fn new(directory: Option<PathBuf>, is_shared: bool) -> Result<Self, String> {
        let mut lock = None;
        if let Some(directory) = &directory {
            let locked = RealWorld::new().disk().lock(&directory.join(LOCK_FILE)).await;
            lock = Some(
                locked.map_err(|error| format!("{error}; give each instance its own --db-path, or use --in-memory"))?,
            );
        }
        let shared = if is_shared { Some(open(directory.as_deref(), SHARED).await?) } else { None };
        Ok(Self { directory, _lock: lock, shared, separate: Arc::default() })
    }

    /// The database of an access key and a region. Unsigned requests have one of their own.
    pub(crate) async fn of(&self, identity: Option<(&str, &str)>) -> Result<Arc<Database>, Error> {
        if let Some(shared) = &self.shared {
            return Ok(shared.clone());
        }
        let escape = |text| utf8_percent_encode(text, ESCAPED);
        let name =
            identity.map_or("unsigned".to_string(), |(key, region)| format!("{}_{}", escape(key), escape(region)));
        let mut separate = self.separate.clone().lock_owned().await;
        if let Some(database) = separate.get(&name) {
            return Ok(database.clone());
        } else if name.len() > NAME_BYTES_MAX {
            return Err(Error::new(ErrorKind::UnrecognizedClient, "The access key id or the region is too long"));
        } else if separate.len() == DATABASES_MAX {
            let reason = format!("At most {DATABASES_MAX} pairs of access key and region can be used; see --shared-db");
            return Err(Error::new(ErrorKind::Validation, reason));
        }
        let directory = self.directory.clone();
        // In a task, so that a client that disconnects leaves no half-opened node with the directory's lock.
        let opening = tokio::spawn(async move {
            let database = open(directory.as_deref(), &name).await.inspect_err(|reason| tracing::error!("{reason}"))?;
            separate.insert(name, database.clone());
            Ok(database)
        });
        let opened = opening.await.unwrap_or_else(|error| Err(error.to_string()));
        opened.map_err(|reason| Error::new(ErrorKind::ServiceUnavailable, reason))
    }

    pub(crate) async fn all(&self) -> Vec<Arc<Database>> {
        self.separate.lock().await.values().chain(&self.shared).cloned().collect()
    }

    /// Closes all of them.
    ///
    /// # Errors
    ///
    /// The first failure.
    pub async fn close(&self) -> Result<(), engine::Error> {
        let mut closed = Ok(());
        for database in self.all().await {
            database.node.finish_requests().await;
            closed = closed.and(database.node.close().await);
        }
        closed
    }
}

async fn open(directory: Option<&Path>, name: &str) -> Result<Arc<Database>, String> {
    let mut config = NodeConfig::parse(Path::new("local"), CONFIG).expect("the configuration is a constant");
    let world = match directory {
        Some(directory) => {
            config.data = directory.join(format!("{name}.stormglass"));
            world::on_disk(config.node)
        }
        None => world::in_memory(config.node),
    };
    let mut ids = world.rng("local database");
    let address = config.nodes[&config.node].clone();
    let member = Member { address, disk: ids.next_u64().max(1), speaks: SPEAK_VERSION, ..Member::default() };
    let members = [(config.node, member)].into();
    let founding =
        Founding { cluster: ids.next_u64().max(1), members, replication: 1, partitions: 1, follows_nodes: false };
    let node = Node::start_in_group(world, config, Some(&founding)).await;
    let node = node.map_err(|error| format!("cannot open the database {name}: {error}"))?;
    let group = node.group();
    group.campaign();
    let elected = async {
        while group.view().status.leader.is_none() {
            tokio::time::sleep(POLL).await;
        }
    };
    if tokio::time::timeout(ELECTION_TIMEOUT, elected).await.is_err() {
        node.release().await;
        return Err(format!("cannot open the database {name}: its metadata cannot be written"));
    }
    let database = Arc::new(Database { node, endpoint: Endpoint::local() });
    let own = database.clone();
    tokio::spawn(async move { tokio::join!(own.node.serve(), own.endpoint.expire_items(&own.node)) });
    Ok(database)
}
