//! An open table. Its metadata stays in memory; partitions and data blocks come from the cache or the file.
//!
//! ```text
//!   get   top index (memory) ──▶ filter (pinned, or in the partition) ── negative ──▶ done
//!                                   └─▶ partition (cache) ──▶ data block (cache) ──▶ newest version at or before the sequence
//! ```
//!
//! A lookup is a synchronous search that stops at the first cache miss. `try_get` returns there; `resume` reads the block and continues.
//! The versions of one key may span several blocks or partitions, which a separator equal to that key indicates.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;

use super::files::{OpenFiles, TableFile};
use super::filters::PinnedFilters;
use super::source::Source;
use super::top::TopIndex;
use crate::cache::{BlockCache, Charge};
use crate::cost::ReadCost;
use crate::error::Error;
use crate::format::block::Layout;
use crate::format::entry::{RangeTombstone, Version};
use crate::format::filter;
use crate::format::partition::Partition;
use crate::format::properties::Properties;
use crate::format::seal::Handle;
use crate::format::table::{FOOTER_BYTES, FORMAT_VERSION, Footer};
use crate::format::{Fault, Sequence, tombstones};
use crate::merge::SegmentTree;
use crate::world::{DiskError, File};

/// An open table.
pub(crate) struct Table<F> {
    pub(super) source: Source<F>,
    pub(super) footer: Footer,
    properties: Properties,
    top: TopIndex,
    tombstones: Vec<RangeTombstone>,
    /// An index over `tombstones`, for point lookups.
    tombstone_tree: SegmentTree,
    filters: PinnedFilters,
    _metadata: Charge,
}

/// The state of a resumable lookup.
struct Search<'a> {
    key: &'a [u8],
    hash: u64,
    at: Sequence,
    /// The number of the partition.
    partition: usize,
    /// The partition, once it is loaded and its filter has matched.
    held: Option<Bytes>,
    /// The number of the data block in it.
    block: usize,
    filter_said_perhaps: bool,
    key_seen: bool,
}

/// A lookup that stopped at a block that is not cached.
pub(crate) struct Miss<'a> {
    search: Search<'a>,
    needs: Handle,
}

/// How far a search got.
enum Step {
    Done(Option<Version>),
    Needs(Handle),
}

impl<F: File> Table<F> {
    /// Opens table `number`: reads footer, properties, top index and range tombstones.
    pub(crate) async fn open(file: F, path: PathBuf, number: u64, cache: Arc<BlockCache>) -> Result<Self, Error> {
        Self::read(TableFile::always_open(file, &path), number, cache).await
    }

    /// Like `open`, but `files` manages the file and may close it between reads.
    pub(crate) async fn open_in(
        files: &Arc<OpenFiles<F>>,
        path: &Path,
        number: u64,
        cache: Arc<BlockCache>,
    ) -> Result<Self, Error> {
        Self::read(files.open(path).await?, number, cache).await
    }

    async fn read(file: TableFile<F>, number: u64, cache: Arc<BlockCache>) -> Result<Self, Error> {
        let file_bytes = file.get().await?.len().await?;
        let source = Source::new(file, number, file_bytes, cache);
        let footer = read_footer(&source).await?;
        let mut cost = ReadCost::default();
        let corrupt = |handle| move |fault| (handle, fault);
        let properties_bytes = source.load(footer.properties, &mut cost).await?;
        let top_bytes = source.load(footer.top, &mut cost).await?;
        let tombstone_bytes = match footer.tombstones.length_bytes {
            0 => Bytes::from_static(&[0]),
            _ => source.load(footer.tombstones, &mut cost).await?,
        };
        let decoded = || {
            let properties = Properties::decode(&properties_bytes).map_err(corrupt(footer.properties))?;
            check_properties(&properties, number, file_bytes).map_err(corrupt(footer.properties))?;
            let top = TopIndex::decode(&top_bytes).map_err(corrupt(footer.top))?;
            let tombstones = tombstones::decode(&tombstone_bytes).map_err(corrupt(footer.tombstones))?;
            if top.count() as u64 != properties.partitions {
                return Err((footer.top, Fault::TableContradiction { what: "wrong partition count" }));
            }
            if tombstones.len() as u64 != properties.tally.range_tombstones {
                return Err((footer.tombstones, Fault::TableContradiction { what: "wrong range tombstone count" }));
            }
            Ok((properties, top, tombstones))
        };
        let (properties, top, tombstones) = decoded().map_err(|(handle, fault)| source.corrupt(handle, fault))?;
        let tombstone_tree = SegmentTree::new(&tombstones);
        let pinned = source.cache.pinned();
        let metadata = pinned.charge_metadata(Self::metadata_bytes(&top, &tombstones, &tombstone_tree));
        let filters = PinnedFilters::reserve(pinned, top.count(), properties.filter_bytes);
        Ok(Self { source, footer, properties, top, tombstones, tombstone_tree, filters, _metadata: metadata })
    }

    pub(crate) fn properties(&self) -> &Properties {
        &self.properties
    }

    /// Reads up to `length` raw, unverified bytes, for copying the file.
    pub(crate) async fn read_raw(&self, offset: u64, length: usize) -> Result<Bytes, DiskError> {
        self.source.file.get().await?.read_at(offset, length).await
    }

    /// The table's file.
    pub(crate) fn path(&self) -> &Path {
        self.source.file.path()
    }

    /// Keeps the file open for existing readers before it is unlinked.
    pub(crate) async fn keep_open(&self) -> Result<(), DiskError> {
        self.source.file.keep_open().await
    }

    /// The approximate memory of an open table, without its filters.
    fn metadata_bytes(top: &TopIndex, tombstones: &[RangeTombstone], tree: &SegmentTree) -> usize {
        let keys =
            |tombstone: &RangeTombstone| size_of::<RangeTombstone>() + tombstone.start.len() + tombstone.end.len();
        size_of::<Self>() + top.memory_bytes() + tombstones.iter().map(keys).sum::<usize>() + tree.allocated_bytes()
    }

    /// Its range tombstones, ordered by start, end and sequence.
    pub(crate) fn range_tombstones(&self) -> &[RangeTombstone] {
        &self.tombstones
    }

    /// The sequence of its newest range tombstone at or before `at` that covers `key`.
    pub(crate) fn covering(&self, key: &[u8], at: Sequence) -> Option<Sequence> {
        self.tombstone_tree.covering(key, at)
    }

    /// The newest version of `key` at or before `at`, ignoring range tombstones. `hash` is the key's `entry::key_hash`.
    pub(crate) async fn get(
        &self,
        key: &[u8],
        hash: u64,
        at: Sequence,
        cost: &mut ReadCost,
    ) -> Result<Option<Version>, Error> {
        match self.try_get(key, hash, at, cost) {
            Ok(found) => found,
            Err(miss) => self.resume(miss, cost).await,
        }
    }

    /// Like `get`, without I/O: it stops at the first cache miss.
    pub(crate) fn try_get<'a>(
        &self,
        key: &'a [u8],
        hash: u64,
        at: Sequence,
        cost: &mut ReadCost,
    ) -> Result<Result<Option<Version>, Error>, Miss<'a>> {
        cost.tables += 1;
        let mut search = match self.search(key, hash, at) {
            Ok(search) => search,
            Err(error) => return Ok(Err(error)),
        };
        match self.step(&mut search, None, cost) {
            Ok(Step::Needs(needs)) => Err(Miss { search, needs }),
            Ok(Step::Done(version)) => Ok(Ok(version)),
            Err(error) => Ok(Err(error)),
        }
    }

    /// Completes a lookup that `try_get` began in this table.
    pub(crate) async fn resume(&self, mut miss: Miss<'_>, cost: &mut ReadCost) -> Result<Option<Version>, Error> {
        loop {
            let block = self.source.load(miss.needs, cost).await?;
            self.source.keep(miss.needs, block.clone());
            match self.step(&mut miss.search, Some(block), cost)? {
                Step::Done(version) => return Ok(version),
                Step::Needs(handle) => miss.needs = handle,
            }
        }
    }

    /// The top index.
    pub(super) fn top(&self) -> &TopIndex {
        &self.top
    }

    /// The number of the first partition that may hold `key`.
    pub(super) fn partition_of(&self, key: &[u8]) -> Result<usize, Error> {
        self.top.find(key).map_err(|fault| self.source.corrupt(self.footer.top, fault))
    }

    fn search<'a>(&self, key: &'a [u8], hash: u64, at: Sequence) -> Result<Search<'a>, Error> {
        let partition = self.partition_of(key)?;
        Ok(Search { key, hash, at, partition, held: None, block: 0, filter_said_perhaps: false, key_seen: false })
    }

    /// Resumes a search. `loaded` is the block that it was waiting for.
    fn step(&self, search: &mut Search<'_>, mut loaded: Option<Bytes>, cost: &mut ReadCost) -> Result<Step, Error> {
        let mut take = |handle, cost: &mut ReadCost| loaded.take().or_else(|| self.source.cached(handle, cost));
        while let Some(handle) = self.top.handle(search.partition) {
            let corrupt = |fault| self.source.corrupt(handle, fault);
            let held = match search.held.take() {
                Some(held) => held,
                None if self.filters.excludes(search.partition, search.hash) => {
                    cost.filters_asked += 1;
                    cost.filters_negative += 1;
                    return Ok(Step::Done(None));
                }
                None => {
                    let Some(bytes) = take(handle, cost) else { return Ok(Step::Needs(handle)) };
                    let partition = Partition::parse(&bytes).map_err(corrupt)?;
                    self.filters.pin(search.partition, partition.filter);
                    if !search.enter(partition, cost).map_err(corrupt)? {
                        return Ok(Step::Done(None));
                    }
                    bytes
                }
            };
            let index = Partition::parse(&held).map_err(corrupt)?.index;
            while search.block < index.count() {
                let handle = index.handle(search.block).map_err(corrupt)?;
                let Some(block) = take(handle, cost) else {
                    search.held = Some(held);
                    return Ok(Step::Needs(handle));
                };
                let found = search.look_into(&block).map_err(|fault| self.source.corrupt(handle, fault))?;
                let goes_on = found.ended && index.separator_is(search.block, search.key).map_err(corrupt)?;
                if found.version.is_some() || !goes_on {
                    if search.filter_said_perhaps && !search.key_seen {
                        cost.filters_false_positive += 1;
                    }
                    return Ok(Step::Done(found.version));
                }
                search.block += 1;
            }
            search.partition += 1;
        }
        Ok(Step::Done(None))
    }
}

/// The result of searching one data block.
struct Found {
    version: Option<Version>,
    ended: bool,
}

impl Search<'_> {
    /// Checks a partition's filter and, on a match, finds the data block. Returns false if the filter rules the key out.
    fn enter(&mut self, partition: Partition<'_>, cost: &mut ReadCost) -> Result<bool, Fault> {
        if !partition.filter.is_empty() {
            cost.filters_asked += 1;
            if !filter::may_contain(partition.filter, self.hash) {
                cost.filters_negative += 1;
                return Ok(false);
            }
            self.filter_said_perhaps = true;
        }
        self.block = partition.index.find(self.key)?;
        Ok(true)
    }

    fn look_into(&mut self, block: &Bytes) -> Result<Found, Fault> {
        let lookup = Layout::of(block)?.view(block).lookup(self.key, self.hash, self.at)?;
        self.key_seen |= lookup.key_seen;
        let version = lookup.entry.map(|raw| Version {
            sequence: raw.sequence,
            value: raw.has_value.then(|| block.slice(raw.value_begin..raw.end)),
            expires_micros: raw.expires_micros,
        });
        Ok(Found { version, ended: lookup.ended })
    }
}

/// Reads the footer and checks that the format version is supported.
pub(super) async fn read_footer<F: File>(source: &Source<F>) -> Result<Footer, Error> {
    let length_bytes = source.file_bytes.min(FOOTER_BYTES as u64);
    let handle = Handle { offset: source.file_bytes - length_bytes, length_bytes: length_bytes as u32 };
    let bytes = source.read(handle, &mut ReadCost::default()).await?;
    let footer = Footer::decode(source.number, handle.offset, &bytes);
    let footer = footer.map_err(|fault| source.corrupt(handle, fault))?;
    if footer.version != FORMAT_VERSION {
        let path = source.file.path().to_path_buf();
        return Err(Error::NewerFormat { path, found: footer.version, supported: FORMAT_VERSION });
    }
    Ok(footer)
}

fn check_properties(properties: &Properties, number: u64, file_bytes: u64) -> Result<(), Fault> {
    if properties.number != number {
        return Err(Fault::WrongTable { found: properties.number, expected: number });
    }
    if properties.file_bytes != file_bytes {
        return Err(Fault::TableContradiction { what: "wrong file length" });
    }
    if properties.smallest >= properties.end {
        return Err(Fault::TableContradiction { what: "wrong key range" });
    }
    Ok(())
}
