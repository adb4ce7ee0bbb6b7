//! Reads the workload's rows from a disk image, with the storage engine alone: no node is asked.
//!
//! ```text
//!   engine key   keyspace (4) │ partition (2) │ user key      keyspace 0 is the node's own, so hints are not copies
//! ```

use std::collections::BTreeMap;
use std::ops::Bound;
use std::path::Path;
use std::rc::Rc;

use bytes::Bytes;
use cluster::cells::Address;
use cluster::versioning::Row;
use cluster::world::NodeId;
use engine::{Db, Direction, Options};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::check::ledger::{Model, Stored};
use crate::run::cold;
use crate::run::setup::{DATA, config};
use crate::run::workloads::values::value_text;
use crate::scenario::{Durability, Scenario};
use crate::world::{DiskImage, DiskSettings, Fate, SoloMachine, SoloWorld};

const PREFIX_BYTES: usize = 6;

/// The engine keys of user keyspaces. Paxos promises follow them.
const USER_KEYS: (&[u8], &[u8]) = (&[0, 0, 0, 1], &[0x80]);

/// What one disk holds, by the workload's key.
pub(super) type Rows = BTreeMap<String, Stored>;

/// The protobuf tags that lead from a stored row to the values of its siblings. [`Row::decode`] returns only the newest.
const SIBLING_TAGS: [u64; 3] = [4, 2, 5];

/// Opens disk images. Caches the last result per node, because consecutive images are often identical.
pub(super) struct Reader<'p> {
    plan: &'p Scenario,
    models: Models,
    last: BTreeMap<NodeId, (u128, Rc<Rows>)>,
}

/// How the rows of the workload, and of each cold keyspace, are stored.
struct Models {
    own: Option<Model>,
    cold: Vec<Model>,
}

impl<'p> Reader<'p> {
    pub(super) fn new(plan: &'p Scenario, own: Option<Model>, cold: Vec<Model>) -> Self {
        Self { plan, models: Models { own, cold }, last: BTreeMap::new() }
    }

    /// At `durability: always` only synced bytes count.
    pub(super) fn read(&mut self, node: NodeId, image: &DiskImage) -> Rc<Rows> {
        let mut survivor = image.everything();
        if self.plan.cluster.durability == Durability::Always {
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
        let _ = machine.run(0, |world| scan(world, options, &self.models, &mut rows));
        let rows = Rc::new(rows);
        self.last.insert(node, (hash, rows.clone()));
        rows
    }
}

async fn scan(world: SoloWorld, options: Options, models: &Models, rows: &mut Rows) -> Result<(), engine::Error> {
    let (db, _) = Db::open_read_only(world, Path::new(DATA), options).await?;
    let range = (Bound::Included(USER_KEYS.0.into()), Bound::Excluded(USER_KEYS.1.into()));
    let snapshot = db.snapshot();
    let mut entries = db.iterate(range, Direction::Forward, &snapshot)?;
    while let Some((key, entry)) = entries.next().await? {
        let Some((key, values)) = decode(models, &key, entry.value.clone()) else { continue };
        let stored = rows.entry(key).or_default();
        stored.values.extend(values);
        stored.fingerprint = Some(xxh3_64_with_seed(&entry.value, stored.fingerprint.unwrap_or(0)));
    }
    Ok(())
}

/// The key and the value names of an engine entry; `None` if the ledger does not follow it.
fn decode(models: &Models, engine_key: &Bytes, row: Bytes) -> Option<(String, Vec<String>)> {
    let key = engine_key.slice(PREFIX_BYTES.min(engine_key.len())..);
    let model = if key.starts_with(b"k") { models.own? } else { *models.cold.get(cold::index_of(&key)?)? };
    let key = if model == Model::Cells { Address::of_key(&key).ok()?.row } else { key };
    let values = if model == Model::Siblings {
        let siblings = fields(&row, &SIBLING_TAGS)?.join(&b' ');
        String::from_utf8_lossy(&siblings).split_whitespace().map(String::from).collect()
    } else {
        Row::decode(row).ok()?.value.iter().map(|value| value_text(value)).collect()
    };
    Some((String::from_utf8(key.to_vec()).ok()?, values))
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
