package config

// This map lists the settings that Cassandra removed before 5.0, each with the value that it had in the default cassandra.yaml. A setting
// that has this value, or no value, is ignored without a warning. Source: conf/cassandra.yaml of 2.1 to 4.0.
var removed = map[string]string{
	"start_rpc": "false", "rpc_port": "9160", "rpc_server_type": "sync", "rpc_min_threads": "", "rpc_max_threads": "",
	"rpc_send_buff_size_in_bytes": "", "rpc_recv_buff_size_in_bytes": "", "thrift_framed_transport_size_in_mb": "15",
	"thrift_max_message_length_in_mb": "16", "thrift_prepared_statements_cache_size_mb": "",
	"request_scheduler": "org.apache.cassandra.scheduler.NoScheduler", "request_scheduler_options": "", "request_scheduler_id": "keyspace",
	"streaming_socket_timeout_in_ms": "86400000", "commitlog_sync_batch_window_in_ms": "2", "commitlog_periodic_queue_size": "",
	"memory_allocator": "NativeAllocator", "populate_io_cache_on_flush": "false", "memtable_total_space_in_mb": "",
	"memtable_flush_queue_size": "4", "multithreaded_compaction": "false", "in_memory_compaction_limit_in_mb": "64",
	"compaction_preheat_key_cache": "true", "preheat_kernel_page_cache": "false", "index_interval": "128",
}

func isRemoved(name string) bool {
	_, ok := removed[name]
	return ok
}
