//! How RocksDB keeps each family: layout, compression, filters, and the ceilings they share.

use rocksdb::{
    BlockBasedIndexType, BlockBasedOptions, Cache, DBCompactionStyle, DBCompressionType, Env,
    LogLevel, LruCacheOptions, Options, UniversalCompactOptions,
};

use super::config::Config;
use super::error::Error;
use super::rows::family;

/// Size of old files in the families that grow with every transfer.
pub(super) const LARGE_FILE_BYTES: usize = 512 << 20;
/// A block larger than its cache shard is read from the file on every use. Files of release 0.1.0 have filter blocks of several MiB.
const CACHE_SHARD_BYTES_MIN: usize = 32 << 20;

/// What all families and generations share: one cache, one set of background threads, one ceiling on writing.
pub struct Resources {
    cache: Cache,
    env: Env,
    config: Config,
}

impl Resources {
    pub fn new(config: &Config) -> Result<Self, Error> {
        let mut env = Env::new().map_err(Error::database("start the environment"))?;
        env.set_low_priority_background_threads(config.background_jobs);
        // At normal priority, kept short by the ceiling on writing: at the lowest one, a busy machine would starve them
        // until runs, and with them the apply thread, had to wait.
        let mut cache = LruCacheOptions::default();
        cache.set_capacity(config.block_cache_bytes);
        let shards = (config.block_cache_bytes / CACHE_SHARD_BYTES_MIN).clamp(1, 64);
        cache.set_num_shard_bits(shards.ilog2() as i32);
        Ok(Self {
            cache: Cache::new_lru_cache_opts(&cache),
            env,
            config: config.clone(),
        })
    }

    pub(crate) fn cache_bytes(&self) -> usize {
        self.cache.get_usage()
    }

    /// Options of a database.
    pub(crate) fn database(&self, create: bool) -> Options {
        let mut options = Options::default();
        options.set_env(&self.env);
        options.create_if_missing(create);
        options.create_missing_column_families(create);
        options.set_paranoid_checks(true);
        options.set_max_open_files(self.config.open_files_max);
        // RocksDB reserves a quarter of these for memtable flushes, which never happen here.
        let compactions = self.config.background_jobs;
        options.set_max_background_jobs(compactions + (compactions / 3).max(1));
        options.set_ratelimiter(self.config.background_write_bytes_per_s as i64, 100_000, 10);
        // Small steady writes to the disk instead of one burst at each file's end, which would delay the log's fsync.
        options.set_bytes_per_sync(1 << 20);
        options.set_compaction_readahead_size(1 << 20);
        options.set_log_level(LogLevel::Warn);
        options.set_keep_log_file_num(2);
        options.set_max_log_file_size(4 << 20);
        options.set_stats_dump_period_sec(0);
        options.set_stats_persist_period_sec(0);
        options.set_skip_stats_update_on_db_open(true);
        options.set_avoid_unnecessary_blocking_io(true);
        options.set_max_manifest_file_size(64 << 20);
        options
    }

    /// Options of a family, the same for its run files and for what compactions write.
    pub fn family(&self, name: &str) -> Options {
        let mut options = self.database(false);
        // Never written to: every row arrives in a finished file.
        options.set_write_buffer_size(64 << 10);
        options.set_arena_block_size(8 << 10);
        options.set_target_file_size_base(64 << 20);
        options.set_level_zero_file_num_compaction_trigger(4);
        // Otherwise RocksDB rewrites every file after 30 days. The scrub finds corruption without writing.
        options.set_ttl(0);
        options.set_periodic_compaction_seconds(0);
        // Sequences and hashes shrink by a tenth or not at all, and would be packed again at every merge.
        options.set_compression_type(match name {
            family::HISTORY | family::MERKLE => DBCompressionType::None,
            _ => DBCompressionType::Lz4,
        });
        let mut table = BlockBasedOptions::default();
        table.set_block_cache(&self.cache);
        table.set_cache_index_and_filter_blocks(true);
        table.set_cache_index_and_filter_blocks_with_high_priority(true);
        table.set_pin_l0_filter_and_index_blocks_in_cache(true);
        table.set_format_version(6);
        if !matches!(name, family::CURRENT | family::MERKLE) {
            // A margin, so that a merge leaves no small remainder.
            options.set_target_file_size_base(LARGE_FILE_BYTES as u64 / 4 * 5);
        }
        // A read then loads a few KiB of a file's index and filter instead of several MiB.
        table.set_index_type(BlockBasedIndexType::TwoLevelIndexSearch);
        table.set_partition_filters(true);
        table.set_pin_top_level_index_and_filter(true);
        table.set_metadata_block_size(16 << 10);
        match name {
            // In the order of the log: files never overlap, so they sink to the last level without being rewritten, and
            // nothing but `merge` makes fewer of them.
            family::TRANSFERS | family::EVENTS | family::ACCOUNT_TIMES => {
                // Less than 64 transfers: a history reads one row here and one there, and unpacks what stands around each.
                table.set_block_size(4 << 10)
            }
            // Looked up by keys that mostly are not there.
            family::IDS => {
                table.set_block_size(4 << 10);
                table.set_bloom_filter(10.0, false);
                // The filter in memory answers most lookups, so more sorted runs cost little and save rewrites.
                options.set_level_zero_file_num_compaction_trigger(10);
                Self::universal(&mut options);
            }
            // Sought, never probed: no filter. A list is a third of a block.
            family::ID_LISTS => {
                table.set_block_size(4 << 10);
                options.set_level_zero_file_num_compaction_trigger(8);
                Self::universal(&mut options);
            }
            // Every run touches keys all over: fewer, larger rewrites.
            family::HISTORY
            | family::BY_USER_DATA_128
            | family::BY_USER_DATA_64
            | family::BY_USER_DATA_32 => {
                table.set_block_size(16 << 10);
                // Read in stretches and seldom: more files at a time, each row rewritten less often.
                options.set_level_zero_file_num_compaction_trigger(8);
                Self::universal(&mut options);
            }
            _ => {
                // Each point lookup reads and decompresses a block.
                table.set_block_size(2 << 10);
                options.set_level_zero_file_num_compaction_trigger(6);
                table.set_bloom_filter(10.0, false);
                Self::universal(&mut options);
            }
        }
        options.set_block_based_table_factory(&table);
        options
    }

    /// Universal compaction: each row is rewritten a few times over its life instead of ten times a level.
    fn universal(options: &mut Options) {
        options.set_compaction_style(DBCompactionStyle::Universal);
        let mut universal = UniversalCompactOptions::default();
        universal.set_max_size_amplification_percent(200);
        universal.set_size_ratio(10);
        universal.set_min_merge_width(3);
        options.set_universal_compaction_options(&universal);
    }
}
