// Package portable translates the schemas of ScyllaDB, DSE, Amazon Keyspaces and older versions of Cassandra into what Cassandra 5.0
// accepts. Only tools use it, because the server's answers stay those of Cassandra.
//
// An option that only tunes a table is translated or gets its default. Whatever changes a meaning is reported as lost.
package portable

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Change describes one difference between a foreign definition and its translation.
type Change struct {
	Text string
	// Lost says that clients or operators would miss something. Otherwise only speed or space can differ.
	Lost bool
}

// changes collects the changes of one definition.
type changes []Change

func (c *changes) tuned(format string, args ...any) {
	*c = append(*c, Change{Text: fmt.Sprintf(format, args...)})
}

func (c *changes) lost(format string, args ...any) {
	*c = append(*c, Change{Text: fmt.Sprintf(format, args...), Lost: true})
}

// tuningOptions lists the options of other servers that no query's result depends on.
var tuningOptions = []string{
	"read_repair_chance", "dclocal_read_repair_chance", "index_interval", "populate_io_cache_on_flush", "replicate_on_write", // Cassandra
	"paxos_grace_seconds", "per_partition_rate_limit", "tablets", "tombstone_gc", "scylla_tags", "in_memory", // ScyllaDB
	"nodesync", "speculative_write_threshold", // DSE
	"custom_properties", "tags", "autoscaling_settings", // Amazon Keyspaces
}

const (
	noCDC        = "the log of changes is not carried over; a change feed can take its place"
	noEncryption = "the table's own encryption is not carried over; Helenus encrypts all files of a node"
)

// lostOptions says what is lost with each of these options of other servers.
var lostOptions = map[string]string{
	"cdc":                       noCDC,
	"cdc_specification":         noCDC,
	"scylla_encryption_options": noEncryption,
	"synchronous_updates":       "a write does not wait for the replicas of the view",
	"graph_engine":              "Helenus has no graph engine",
	"storage":                   "Helenus keeps no SSTables in an object store",
}

// MapOption returns an option whose value is a map.
func MapOption(name string, m map[string]string) schema.Property {
	keys := slices.Sorted(maps.Keys(m))
	return schema.Property{Name: name, IsMap: true, Keys: keys, Values: sliceutil.Map(keys, func(k string) string { return m[k] })}
}

func entries(p schema.Property) map[string]string {
	m := map[string]string{}
	for i, k := range p.Keys {
		m[k] = p.Values[i]
	}
	return m
}

func check(options ...schema.Property) error {
	_, err := schema.ParseOptions(options)
	return err
}

// TableOptions translates the options of a table or view. An option that Cassandra 5.0 accepts is returned unchanged.
func TableOptions(given []schema.Property) (kept []schema.Property, all []Change) {
	var c changes
	for _, p := range given {
		if !schema.IsTableOption(p.Name) || p.Name == "cdc" && p.IsMap {
			c.drop(p)
			continue
		}
		if check(p) != nil {
			p = c.translate(p)
		}
		// The two index intervals are valid only as a pair.
		related := []schema.Property{p}
		if isInterval(p) {
			related = sliceutil.Filter(given, isInterval)
		}
		switch err := check(related...); {
		case err == nil:
			kept = append(kept, p)
		case p.Name == "default_time_to_live":
			c.lost("%s is removed: %v", p.Name, err)
		default:
			c.tuned("%s gets its default: %v", p.Name, err)
		}
	}
	if i := slices.IndexFunc(given, func(p schema.Property) bool { return p.Name == "tombstone_gc" }); i >= 0 {
		kept = c.keepTombstones(entries(given[i])["mode"], kept)
	}
	return kept, c
}

func isInterval(p schema.Property) bool { return strings.HasSuffix(p.Name, "_index_interval") }

// drop records the removal of an option that Cassandra 5.0 lacks.
func (c *changes) drop(p schema.Property) {
	m := entries(p)
	off := strings.EqualFold(cmp.Or(m["enabled"], p.Value), "false") || m["key_provider"] == "none" || m["type"] == "LOCAL"
	if off || slices.Contains(tuningOptions, p.Name) {
		c.tuned("%s is removed", p.Name)
	} else {
		c.lost("%s is removed: %s", p.Name, cmp.Or(lostOptions[p.Name], "its meaning is not known"))
	}
}

// keepTombstones raises gc_grace_seconds for those modes of ScyllaDB's tombstone_gc that ignore it. A low value that never had an effect
// would otherwise let deleted rows come back.
func (c *changes) keepTombstones(mode string, options []schema.Property) []schema.Property {
	const name, tenYears = "gc_grace_seconds", 3650 * 24 * 60 * 60
	least := map[string]int32{"repair": schema.DefaultOptions().GCGraceSeconds, "disabled": tenYears}[mode]
	if o, _ := schema.ParseOptions(options); o.GCGraceSeconds >= least { // the options have been checked
		return options
	}
	c.tuned("%s becomes %d, because tombstone_gc had the mode %s", name, least, mode)
	options = slices.DeleteFunc(options, func(p schema.Property) bool { return p.Name == name })
	return append(options, schema.Property{Name: name, Value: fmt.Sprint(least)})
}

// translate returns the nearest equivalent of an option that Cassandra 5.0 refuses. The result may still be invalid.
func (c *changes) translate(p schema.Property) schema.Property {
	m := entries(p)
	switch p.Name {
	case "compaction":
		c.compaction(m)
	case "compression":
		c.compression(m)
	case "caching":
		if !p.IsMap { // Cassandra 2.1 prints JSON in a string
			if json.Unmarshal([]byte(p.Value), &m) != nil {
				return p
			}
			c.tuned("caching becomes a map")
		}
	default:
		return p
	}
	return c.validPart(p.Name, m)
}

// validPart returns an option with those entries of m that Cassandra 5.0 accepts.
func (c *changes) validPart(name string, m map[string]string) schema.Property {
	valid := map[string]string{}
	if class, ok := m["class"]; ok {
		valid["class"] = class
	}
	whole := MapOption(name, m)
	if check(whole) == nil || check(MapOption(name, valid)) != nil || name == "caching" && valid["class"] != "" {
		return whole
	}
	for _, key := range whole.Keys {
		if valid[key] = m[key]; check(MapOption(name, valid)) != nil {
			delete(valid, key)
			c.tuned("%s loses its option %s", name, key)
		}
	}
	return MapOption(name, valid)
}

func shortName(class string) string { return class[strings.LastIndexByte(class, '.')+1:] }

// successors maps a class of another server to the nearest class of Cassandra 5.0.
var successors = map[string]string{
	"DateTieredCompactionStrategy":  "TimeWindowCompactionStrategy",
	"IncrementalCompactionStrategy": "UnifiedCompactionStrategy",
	"LZ4WithDictsCompressor":        "LZ4Compressor",
	"ZstdWithDictsCompressor":       "ZstdCompressor",
}

// replaceClass gives an option the nearest class of Cassandra 5.0. That may be a class of the same name in another Java package.
func (c *changes) replaceClass(option string, m map[string]string) {
	exists := func(class string) bool { return check(MapOption(option, map[string]string{"class": class})) == nil }
	old := m["class"]
	if next := cmp.Or(successors[shortName(old)], shortName(old)); !exists(old) && exists(next) {
		m["class"] = next
		c.tuned("%s %s becomes %s", option, old, next)
	}
}

func (c *changes) compaction(m map[string]string) {
	c.replaceClass("compaction", m)
	if seconds, err := strconv.Atoi(m["max_window_size_seconds"]); err == nil {
		delete(m, "max_window_size_seconds")
		m["compaction_window_unit"], m["compaction_window_size"] = "MINUTES", strconv.Itoa(max(seconds/60, 1))
		c.tuned("max_window_size_seconds becomes compaction_window_size")
	}
}

func (c *changes) compression(m map[string]string) {
	for _, names := range [][2]string{{"sstable_compression", "class"}, {"chunk_length_kb", "chunk_length_in_kb"}} {
		if value, ok := m[names[0]]; ok {
			delete(m, names[0])
			m[names[1]] = value
			c.tuned("%s becomes %s", names[0], names[1])
		}
	}
	if class := shortName(m["class"]); strings.HasPrefix(class, "Encrypt") {
		c.lost("%s is removed: %s", class, noEncryption)
		m["class"] = strings.TrimPrefix(strings.TrimPrefix(class, "Encrypting"), "Encryptor")
	}
	if m["class"] == "" || strings.EqualFold(m["enabled"], "false") {
		clear(m)
		m["enabled"] = "false"
		c.tuned("compression is turned off by {'enabled': 'false'}")
	}
	c.replaceClass("compression", m)
}

// Replication translates the replication of a keyspace. The result has the full name of its class.
func Replication(given map[string]string) (map[string]string, []Change) {
	const locator = "org.apache.cassandra.locator."
	var c changes
	switch class := shortName(given["class"]); class {
	case "SingleRegionStrategy":
		c.tuned("%s becomes SimpleStrategy with 3 replicas", class)
	case "EverywhereStrategy":
		c.lost("%s becomes SimpleStrategy with 3 replicas, so not every node has each row", class)
	case "SimpleStrategy", "NetworkTopologyStrategy":
		given = maps.Clone(given)
		given["class"] = locator + class
		return given, nil
	default:
		return given, nil
	}
	return map[string]string{"class": locator + "SimpleStrategy", "replication_factor": "3"}, c
}
