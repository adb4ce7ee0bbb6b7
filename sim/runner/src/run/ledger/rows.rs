//! Reads the workload's rows from a disk image, with the storage engine alone: no node is asked.
//!
//! ```text
//!   engine key   keyspace (4) │ partition (2) │ user key      keyspace 0 is the node's own, so hints are not copies
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::path::Path;
use std::rc::Rc;

use bytes::Bytes;
use cluster::versioning::Row;
use cluster::world::NodeId;
use engine::{Db, Direction, Options};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::model_of;
use crate::check::ledger::{Model, Stored};
use crate::run::cold;
use crate::run::setup::{DATA, config};
use crate::run::workloads::values::value_text;
use crate::scenario::Scenario;
use crate::world::{DiskImage, DiskSettings, Fate, SoloMachine, SoloWorld};

const PREFIX_BYTES: usize = 6;

/// The engine keys of user keyspaces. Paxos promises follow them.
const USER_KEYS: (&[u8], &[u8]) = (&[0, 0, 0, 1], &[0x80]);

/// What one disk holds, by the workload's key.
pub(super) type Rows = BTreeMap<String, Stored>;

/// The protobuf tags that lead from a stored row to the values of its siblings. [`Row::decode`] returns only the newest.
const SIBLING_TAGS: [u64; 3] = [4, 2, 5];

/// Which bytes of a disk image count.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum View {
    Synced,
    /// Also those in the page cache.
    Written,
}

/// Opens disk images. Caches the last result per node, because consecutive images are often identical.
pub(super) struct Reader<'p> {
    plan: &'p Scenario,
    models: Models,
    view: View,
    /// The engine keys of the workload's rows.
    engine_keys: &'p BTreeSet<Bytes>,
    last: BTreeMap<NodeId, (u128, Rc<Rows>)>,
}

/// How the rows of the workload, and of each cold keyspace, are stored.
struct Models {
    own: Option<Model>,
    cold: Vec<Model>,
}

impl<'p> Reader<'p> {
    pub(super) fn new(plan: &'p Scenario, view: View, engine_keys: &'p BTreeSet<Bytes>) -> Self {
        let own = plan.workload.target.kind().map(model_of);
        let cold = plan.keyspaces.iter().map(|keyspace| model_of(keyspace.kind)).collect();
        Self { plan, models: Models { own, cold }, view, engine_keys, last: BTreeMap::new() }
    }

    pub(super) fn read(&mut self, node: NodeId, image: &DiskImage) -> Rc<Rows> {
        let mut survivor = image.everything();
        if self.view == View::Synced {
            survivor.names.fill(false);
            survivor.files.fill(Fate::Lost);
        }
        let machine = SoloMachine::found(image, &survivor, DiskSettings::default(), 0);
        let hash = machine.hash();
        if let Some((_, rows)) = self.last.get(&node).filter(|(known, _)| *known == hash) {
            return rows.clone();
        }
        let (mut rows, options) = (Rows::new(), config(self.plan, node).engine_options());
        // A row that the engine cannot read is not a copy.
        let _ = machine.run(0, |world| scan(world, options, &self.models, self.engine_keys, &mut rows));
        let rows = Rc::new(rows);
        self.last.insert(node, (hash, rows.clone()));
        rows
    }
}

async fn scan(
    world: SoloWorld,
    options: Options,
    models: &Models,
    engine_keys: &BTreeSet<Bytes>,
    rows: &mut Rows,
) -> Result<(), engine::Error> {
    let (db, _) = Db::open_read_only(world, Path::new(DATA), options).await?;
    let range = (Bound::Included(USER_KEYS.0.into()), Bound::Excluded(USER_KEYS.1.into()));
    let snapshot = db.snapshot();
    let mut entries = db.iterate(range, Direction::Forward, &snapshot)?;
    let mut reached = Bytes::new();
    while let Ok(next) = entries.next().await {
        let Some((key, entry)) = next else { return Ok(()) };
        add(rows, models, &key, entry.value);
        reached = key;
    }
    // A corrupt block ends the scan, but most keys after it can still be read.
    for key in engine_keys.iter().filter(|key| **key > reached) {
        if let Ok(Some(entry)) = db.get(key).await {
            add(rows, models, key, entry.value);
        }
    }
    Ok(())
}

/// Adds an engine entry, if the ledger follows it.
fn add(rows: &mut Rows, models: &Models, engine_key: &Bytes, row: Bytes) {
    let cold = || models.cold.get(cold::index_of(engine_key.get(PREFIX_BYTES..)?)?).copied();
    let Some(model) = (if is_of_workload(engine_key) { models.own } else { cold() }) else { return };
    let (Some(key), Some(decoded)) = (key_name(engine_key), decode(model, row.clone())) else { return };
    let stored = rows.entry(key).or_default();
    stored.values.extend(decoded.values);
    stored.version = stored.version.max(decoded.version);
    stored.fingerprint = Some(xxh3_64_with_seed(&row, stored.fingerprint.unwrap_or(0)));
}

pub(super) fn is_of_workload(engine_key: &[u8]) -> bool {
    engine_key.get(PREFIX_BYTES) == Some(&b'k')
}

/// The key as the history names it. In the key of a cell or of its tombstone, a zero byte ends that name.
pub(super) fn key_name(engine_key: &[u8]) -> Option<String> {
    let name = engine_key.get(PREFIX_BYTES..)?.split(|byte| *byte == 0).next()?;
    String::from_utf8(name.to_vec()).ok()
}

/// The value names and the version of a row.
pub(super) fn decode(model: Model, row: Bytes) -> Option<Stored> {
    if model == Model::Siblings {
        let siblings = fields(&row, &SIBLING_TAGS)?.join(&b' ');
        let values = String::from_utf8_lossy(&siblings).split_whitespace().map(String::from).collect();
        return Some(Stored { values, ..Stored::default() });
    }
    let row = Row::decode(row).ok()?;
    let values = row.value.iter().map(|value| value_text(value)).collect();
    Some(Stored {
        values,
        fingerprint: None,
        version: (model != Model::Cells || row.value.is_none()).then_some(row.stamp),
    })
}

/// The length-delimited protobuf fields at a path of tags; `None` if the message is malformed.
fn fields<'m>(mut message: &'m [u8], path: &[u64]) -> Option<Vec<&'m [u8]>> {
    let Some((tag, below)) = path.split_first() else { return Some(vec![message]) };
    let mut found = Vec::new();
    while !message.is_empty() {
        let header = varint(&mut message)?;
        let length = match header & 7 {
            0 => varint(&mut message).map(|_| 0)?,
            1 => 8,
            2 => varint(&mut message)? as usize,
            5 => 4,
            _ => return None,
        };
        let field = message.split_off(..length)?;
        if header >> 3 == *tag {
            found.extend(fields(field, below)?);
        }
    }
    Some(found)
}

fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let last = bytes.iter().position(|byte| byte & 0x80 == 0)?;
    Some(bytes.split_off(..=last)?.iter().rev().fold(0, |number, byte| (number << 7) | u64::from(byte & 0x7f)))
}
