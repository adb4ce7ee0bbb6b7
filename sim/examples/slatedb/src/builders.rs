//! Opens writers, readers, compactors and administrators, all with the same stores, format and plugins.
//!
//! The writer and the readers of one process share a block cache.

use std::sync::Arc;

use slatedb::admin::Admin;
use slatedb::db_cache::{DbCache, SplitCache};
use slatedb::{
    BlockCachePolicy, BlockTransformer, BloomFilterPolicy, CacheTarget, CompactionWorkerBuilder, CompactorBuilder, Db,
    DbReader, DbReaderMode, Error, FilterPolicy,
};
use stormglass_harness::setting;

use crate::options::{self, is};
use crate::plugins::{Cache, Filter, Invert, Merge, Prefix};
use crate::store::Connection;

pub const PATH: &str = "db";

/// Calls a builder's method if the condition holds.
macro_rules! with {
    ($builder:ident, $condition:expr, $method:ident($($argument:expr),*)) => {
        let $builder = if $condition { $builder.$method($($argument),*) } else { $builder };
    };
}

/// Gives a builder what every component that reads tables needs.
macro_rules! with_format {
    ($builder:ident, $builders:expr) => {
        let $builder = $builder.with_seed($builders.seed()).with_merge_operator(Arc::new(Merge));
        let $builder = $builder.with_filter_policies(filter_policies());
        with!($builder, setting("block_transformer"), with_block_transformer(Arc::new(Invert)));
    };
}

/// Gives a writer's or a reader's builder the WAL's store, the segments and the cache.
macro_rules! with_layout {
    ($builder:ident, $builders:expr, $path:expr) => {
        with!($builder, setting("wal_store"), with_wal_object_store($builders.wal.clone()));
        with!($builder, setting("segments"), with_segment_extractor(Arc::new(Prefix(1))));
        let $builder = match $builders.cache.clone() {
            #[cfg(since_0_17)]
            Some(cache) => $builder.with_db_cache(cache, if $path == PATH { 0 } else { $builders.seed() }),
            #[cfg(not(since_0_17))]
            Some(cache) => $builder.with_db_cache(cache),
            None => $builder.with_db_cache_disabled(),
        };
    };
}

#[derive(Clone)]
pub struct Builders {
    pub main: Arc<Connection>,
    /// The same as `main`, unless the setting `wal_store` is on.
    pub wal: Arc<Connection>,
    pub cache: Option<Arc<dyn DbCache>>,
}

fn filter_policies() -> Vec<Arc<dyn FilterPolicy>> {
    let policy = BloomFilterPolicy::new(10);
    with!(policy, !is("filter", "keys"), with_prefix_extractor(Arc::new(Prefix(2))));
    vec![Arc::new(policy.with_whole_key_filtering(!is("filter", "prefixes")))]
}

pub fn transformer() -> Option<Arc<dyn BlockTransformer>> {
    if setting("block_transformer") { Some(Arc::new(Invert)) } else { None }
}

pub fn cache_targets() -> [CacheTarget; 4] {
    [CacheTarget::Filters, CacheTarget::Index, CacheTarget::Stats, CacheTarget::data::<&[u8], _>(..)]
}

impl Builders {
    pub fn new(main: Connection, wal: Connection) -> Self {
        let part = || Some(Arc::new(Cache::new(setting("cache_entries"))) as Arc<dyn DbCache>);
        let cache = match (setting("cache_entries"), setting("split_cache")) {
            (0, _) => None,
            (_, false) => part(),
            (_, true) => {
                Some(Arc::new(SplitCache::new().with_block_cache(part()).with_meta_cache(part()).build()) as _)
            }
        };
        let main = Arc::new(main);
        Self { wal: if setting("wal_store") { Arc::new(wal) } else { main.clone() }, main, cache }
    }

    pub fn seed(&self) -> u64 {
        self.main.draw(u64::MAX)
    }

    /// With an `epoch`, it opens only if the last writer had that one.
    pub async fn writer(&self, path: &str, epoch: Option<u64>) -> Result<Db, Error> {
        let mut settings = options::settings();
        settings.compactor_options = None;
        let builder = Db::builder(path.to_string(), self.main.clone()).with_settings(settings);
        let builder = builder.with_sst_block_size(options::block_size());
        with_format!(builder, self);
        with_layout!(builder, self, path);
        #[cfg(since_0_18)]
        let builder = builder.with_sst_block_alignment(options::aligns_blocks());
        let builder = match epoch {
            #[cfg(since_0_18)]
            Some(epoch) => builder.with_expected_epoch(epoch),
            _ => builder,
        };
        let policy = BlockCachePolicy::default().with_flush_targets(&cache_targets());
        let policy = policy.with_compaction_output_targets(&cache_targets());
        with!(builder, setting("cache_new_tables"), with_block_cache_policy(policy));
        with!(builder, path != PATH || !is("compactor", "separate"), with_compactor_builder(self.compactor(path)));
        builder.build().await
    }

    pub async fn reader(&self, path: &str, mode: DbReaderMode) -> Result<DbReader, Error> {
        let builder = DbReader::builder(path, self.main.clone()).with_reader_mode(mode).with_options(options::reader());
        with_format!(builder, self);
        with_layout!(builder, self, path);
        builder.build().await
    }

    pub fn compactor(&self, path: &str) -> CompactorBuilder<String> {
        let options = options::settings().compactor_options.unwrap_or_default();
        let builder = CompactorBuilder::new(path.to_string(), self.main.clone()).with_options(options);
        with_format!(builder, self);
        with!(builder, setting("compaction_filter"), with_compaction_filter_supplier(Arc::new(Filter::default())));
        #[cfg(since_0_18)]
        let builder =
            builder.with_sst_block_size(options::block_size()).with_sst_block_alignment(options::aligns_blocks());
        builder
    }

    pub fn worker(&self) -> CompactionWorkerBuilder<&'static str> {
        let options = options::settings().compactor_options.and_then(|options| options.worker).unwrap_or_default();
        let builder = CompactionWorkerBuilder::new(PATH, self.main.clone()).with_options(options);
        with_format!(builder, self);
        with!(builder, setting("compaction_filter"), with_compaction_filter_supplier(Arc::new(Filter::default())));
        #[cfg(since_0_18)]
        let builder = builder.with_sst_block_alignment(options::aligns_blocks());
        builder.with_sst_block_size(options::block_size())
    }

    pub fn admin(&self, path: &str) -> Admin {
        let builder = Admin::builder(path, self.main.clone()).with_seed(self.seed());
        with!(builder, setting("wal_store"), with_wal_object_store(self.wal.clone()));
        builder.build()
    }
}
