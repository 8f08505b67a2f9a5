package checkup

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/guardrail"
)

// SharedSettings returns the names of the settings that must be equal on all nodes. These settings decide what a client sees or which data
// are kept. The list must contain no secrets, because the values are printed. Addresses, folders and memory sizes are left out, because
// they may differ between machines.
func SharedSettings() []string {
	names := strings.Fields(`authenticator authorizer network_authorizer cidr_authorizer system_auth_replicas auth_read_consistency_level
		auth_write_consistency_level cql_dialect user_defined_functions_enabled materialized_views_enabled sasi_indexes_enabled
		dynamic_data_masking_enabled drop_compact_storage_enabled use_statements_enabled default_compaction default_secondary_index default_keyspace_rf
		storage_compatibility_mode expiration_date_overflow_policy tombstone_gc auto_repair commitlog_sync cdc_enabled auto_snapshot
		hinted_handoff_enabled max_hint_window read_request_timeout range_request_timeout write_request_timeout counter_write_request_timeout
		cas_contention_timeout truncate_request_timeout request_timeout commitlog_segment_size max_mutation_size native_transport_max_frame_size
		batch_size_fail_threshold tombstone_failure_threshold tombstone_failure_policy`)
	for _, g := range guardrail.Settings {
		if g.Name != "data_disk_usage_max_disk_size" {
			names = append(names, g.Name)
		}
	}
	return names
}

func settings(c *Cluster) (found []operations.Finding) {
	if values := c.differing(func(f *Facts) (string, bool) { return f.Version, f.Version != "" }); values != "" {
		found = append(found, unsafe("The version is "+values+".", "Finish the upgrade.", ""))
	}
	for _, name := range SharedSettings() {
		values := c.differing(func(f *Facts) (string, bool) {
			value, known := f.Settings[name]
			return cmp.Or(value, "not set"), known
		})
		if values != "" {
			found = append(found, unsafe(name+" is "+values+".", "Give all nodes the same value.", ""))
		}
	}
	return found
}

// This method compares one value across all nodes; the callback valueOf extracts the value from a node's facts. The result is a text that
// says which nodes have which value, or "" if all nodes agree. Nodes that do not report the value are ignored.
func (c *Cluster) differing(valueOf func(*Facts) (value string, known bool)) string {
	var values []string
	nodes := map[string][]string{}
	for _, n := range c.answered() {
		if value, known := valueOf(n.Facts); known {
			if nodes[value] == nil {
				values = append(values, value)
			}
			nodes[value] = append(nodes[value], n.Address)
		}
	}
	if len(values) < 2 {
		return ""
	}
	for i, value := range values {
		values[i] = fmt.Sprintf("%s on %s", value, inWords(nodes[value]))
	}
	return strings.Join(values, "; ")
}

// powerCuts reports the nodes that acknowledge writes before they sync them.
func powerCuts(c *Cluster) []operations.Finding {
	return c.onNodes(func(f *Facts) bool { return f.Settings["commitlog_sync"] == "periodic" && !f.InMemory },
		"commitlog_sync is periodic on %s, so a power cut can lose acknowledged writes.", "Set commitlog_sync: batch, and restart.", "")
}
