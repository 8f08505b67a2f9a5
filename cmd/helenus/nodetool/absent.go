package nodetool

import (
	"errors"
	"strings"
)

// The map "absent" lists the verbs of Cassandra's nodetool that are not supported, each with the reason. The user is told the reason, and
// so does not suspect a typo. Source: nodetool help of Cassandra 5.0.6.
var absent = reasons(map[string]string{
	"there is no JVM":       `sjk invalidatejmxpermissionscache`,
	"there are no triggers": `reloadtriggers`,

	"schema changes are one log, in which no node can fall out of step":                                          `resetlocalschema`,
	"the ring is one log on all nodes, and gossip has no copy of it that could differ":                           `checktokenmetadata`,
	"requests run on goroutines, not in pools; native_transport_max_request_data_in_flight bounds them":          `getconcurrency setconcurrency`,
	"logged batches are replayed without a limit of bytes per second":                                            `getbatchlogreplaythrottle setbatchlogreplaythrottle`,
	"the caches get their share of memory_limit at the start: set key_cache_size or row_cache_size, and restart": `setcachecapacity`,
})

// This function inverts the map "lists", which maps a reason to the verbs that are unsupported for that reason. The result maps each verb
// to its reason.
func reasons(lists map[string]string) map[string]string {
	m := map[string]string{}
	for why, verbs := range lists {
		for name := range strings.FieldsSeq(verbs) {
			m[name] = why
		}
	}
	return m
}

// absence returns the error for an unsupported verb, or nil for any other word.
func absence(name string) error {
	why, ok := absent[name]
	if !ok {
		return nil
	}
	return errors.New(name + " is not supported: " + why)
}
