-- ScyllaDB
CREATE KEYSPACE s WITH replication = {'class': 'org.apache.cassandra.locator.NetworkTopologyStrategy', 'datacenter1': '1'} AND durable_writes = true AND tablets = {'enabled': true};
CREATE TABLE s.t (p int, c int, v text, w int, PRIMARY KEY (p, c)) WITH CLUSTERING ORDER BY (c DESC)
    AND caching = {'enabled': 'true', 'keys': 'ALL', 'rows_per_partition': 'ALL'}
    AND comment = 'AND tablets; stay'
    AND compaction = {'class': 'IncrementalCompactionStrategy', 'space_amplification_goal': '1.5'}
    AND compression = {'sstable_compression': 'org.apache.cassandra.io.compress.ZstdCompressor'}
    AND default_time_to_live = 60
    AND gc_grace_seconds = 0
    AND speculative_retry = '99.0PERCENTILE'
    AND paxos_grace_seconds = 864000
    AND cdc = {'enabled': 'true'}
    AND tombstone_gc = {'mode': 'repair', 'propagation_delay_in_seconds': '3600'};
CREATE INDEX by_v ON s.t((p), v);
CREATE MATERIALIZED VIEW s.by_v_index AS SELECT p, v, c FROM s.t WHERE v IS NOT NULL PRIMARY KEY (p, v, c);
CREATE MATERIALIZED VIEW s.w_index AS SELECT * FROM s.t WHERE w IS NOT null AND c IS NOT null PRIMARY KEY (w, p, c);
CREATE TABLE s.t_scylla_cdc_log ("cdc$stream_id" blob PRIMARY KEY);
CREATE FUNCTION s.twice(a int) CALLED ON NULL INPUT RETURNS int LANGUAGE lua AS $$
return 2 * a; $$;

-- DSE
CREATE KEYSPACE dse_system WITH replication = {'class': 'EverywhereStrategy'};
USE s;
CREATE TABLE d (k int PRIMARY KEY, solr_query text) WITH nodesync = {'enabled': 'true'} AND additional_write_policy = '99PERCENTILE'
    AND compaction = {'class': 'MemoryOnlyStrategy'} AND compression = {'class': 'EncryptingLZ4Compressor', 'secret_key_strength': 128} AND VERTEX LABEL d;
CREATE CUSTOM INDEX d_solr ON d (solr_query) USING 'com.datastax.bdp.search.solr.Cql3SolrSecondaryIndex';
CREATE TABLE places (k int PRIMARY KEY, at 'PointType');

-- Amazon Keyspaces
CREATE KEYSPACE a WITH replication = {'class': 'com.amazonaws.cassandra.SingleRegionStrategy'} AND TAGS = {'team': 'x'};
CREATE TABLE a.t (k int PRIMARY KEY) WITH caching = {'class': 'com.amazonaws.cassandra.DefaultCaching'}
    AND compaction = {'class': 'com.amazonaws.cassandra.DefaultCompaction'} AND compression = {'class': 'com.amazonaws.cassandra.DefaultCompression'}
    AND CUSTOM_PROPERTIES = {'capacity_mode': {'throughput_mode': 'PAY_PER_REQUEST'}, 'point_in_time_recovery': {'status': 'enabled'}};

-- Cassandra 2.1 to 4.1
CREATE TABLE s.old (k int PRIMARY KEY, v int) WITH COMPACT STORAGE
    AND caching = '{"keys":"ALL", "rows_per_partition":"10"}'
    AND compaction = {'class': 'org.apache.cassandra.db.compaction.DateTieredCompactionStrategy', 'base_time_seconds': '60', 'max_window_size_seconds': '7200'}
    AND compression = {'sstable_compression': ''}
    AND dclocal_read_repair_chance = 0.1
    AND max_index_interval = 64
    AND min_index_interval = 32;
CREATE TABLE s.same (k int PRIMARY KEY)  WITH bloom_filter_fp_chance = 1.0E-4 AND cdc = false AND extensions = {} AND memtable = 'default';
/*
Warning: Table s.thrift omitted because it has constructs not compatible with CQL (was created via legacy API).
*/
