package system

import (
	"strconv"
	"strings"
)

// The map "units" gives the size of each unit that a setting's value can have. The size is in milliseconds, bytes, or bytes per second.
var units = map[string]int64{
	"ms": 1, "s": 1e3, "m": 60e3, "h": 3600e3, "d": 86400e3,
	"B": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30, "B/s": 1, "KiB/s": 1 << 10, "MiB/s": 1 << 20,
}

// oldSuffixes maps each unit suffix of a setting's name before Cassandra 4.1, such as _in_ms, to the size of that unit.
var oldSuffixes = map[string]int64{
	"_in_ms": 1, "_ms": 1, "_in_secs": 1e3, "_in_bytes": 1, "_in_kb": 1 << 10, "_in_mb": 1 << 20, "_mb": 1 << 20,
	"_mb_per_sec": 1 << 20, "_megabits_per_sec": 125_000,
}

// oldNames maps a setting to its name before Cassandra 4.1, if the two names differ in more than a suffix. To get the value under the old
// name, divide the current value by the entry's unit and add the entry's offset.
var oldNames = map[string]struct {
	name         string
	unit, offset int64
}{
	"keyspaces_warn_threshold":                    {"keyspace_count_warn_threshold", 1, 5},
	"tables_warn_threshold":                       {"table_count_warn_threshold", 1, 48},
	"partition_tombstones_warn_threshold":         {"compaction_tombstone_warning_threshold", 1, 0},
	"partition_size_warn_threshold":               {"compaction_large_partition_warning_threshold_mb", 1 << 20, 0},
	"trace_type_query_ttl":                        {"tracetype_query_ttl", 1e3, 0},
	"internode_socket_send_buffer_size":           {"internode_send_buff_size_in_bytes", 1, 0},
	"internode_socket_receive_buffer_size":        {"internode_recv_buff_size_in_bytes", 1, 0},
	"native_transport_max_request_data_in_flight": {"native_transport_max_concurrent_requests_in_bytes", 1, 0},
}

// oldSpelling converts the name of a setting to its older spelling, for settings whose values have the same form under both names.
var oldSpelling = strings.NewReplacer(".class_name", "", ".require_", "_", ".accepted_protocols", "_protocol", ".", "_",
	"partition_size_warn_threshold", "compaction_large_partition_warning_threshold")

// putOldNames calls the callback "put" once for each name that a setting may have had before Cassandra 4.1. Each call gets the setting's
// value in the unit that the old name used.
func putOldNames(name, value string, put func(name, value string) bool) {
	put(oldSpelling.Replace(name), value)
	if base, ok := strings.CutSuffix(name, "_enabled"); ok {
		put("enable_"+base, value)
	}
	unit := strings.TrimLeft(value, "-0123456789")
	n, err := strconv.ParseInt(strings.TrimSuffix(value, unit), 10, 64)
	if err != nil {
		return
	}
	if unit != "" {
		n *= units[unit]
	}
	for suffix, factor := range oldSuffixes {
		old := n / factor
		if suffix == "_megabits_per_sec" && n%factor >= factor/2 { // megabits are rounded to the nearest number
			old++
		}
		put(name+suffix, strconv.FormatInt(old, 10))
	}
	if old, ok := oldNames[name]; ok {
		put(old.name, strconv.FormatInt(n/old.unit+old.offset, 10))
	}
}
