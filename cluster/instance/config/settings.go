package config

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// setting is a supported setting.
type setting struct {
	name string
	// help describes the setting in the manual.
	help string
	// The field "old" is the name that the setting had before Cassandra 4.1. Under that name, the value is a plain number. The field
	// "unit" gives the unit of that number, such as "ms" or "KiB".
	old, unit string
	set       func(c *Config, v *yaml.Node, old bool) error
	// This function formats the value as Cassandra shows it. If the function is nil, the original text is shown.
	shown func(c *Config) string
	// This function formats the setting as it would be written in cassandra.yaml. It returns "" if the node chooses the value itself. The
	// field is nil for a block of options. It is also nil if the function in the field "shown" already produces that form.
	value func(c *Config) string
	// If this flag is true, an empty value in cassandra.yaml is applied like any other value. Otherwise an empty value keeps the default.
	nullable bool
	// nested says that the value is a block.
	nested bool
}

// note records that a setting was set, and where.
func (c *Config) note(s *setting, from, value string, old bool) {
	if old {
		value += s.unit
	}
	if s.shown != nil {
		value = s.shown(c)
	}
	c.Given[s.name], c.from[s.name] = value, from
}

// settings lists the supported settings.
var settings = slices.Concat([]setting{
	text("cluster_name", func(c *Config) *string { return &c.ClusterName }),
	number("num_tokens", func(c *Config) *int { return &c.NumTokens }),
	number("allocate_tokens_for_local_replication_factor", func(c *Config) *int { return &c.TokensForRF }),
	{name: "initial_token", set: func(c *Config, v *yaml.Node, _ bool) error {
		c.InitialToken = nil
		for t := range strings.SplitSeq(v.Value, ",") {
			c.InitialToken = append(c.InitialToken, strings.TrimSpace(t))
		}
		if c.Given["num_tokens"] == "" {
			c.NumTokens = len(c.InitialToken)
		}
		return nil
	}},
	choice("partitioner", func(c *Config) *string { return &c.Partitioner }, "org.apache.cassandra.dht.",
		"Murmur3Partitioner", "RandomPartitioner", "ByteOrderedPartitioner"),
	text("broadcast_address", func(c *Config) *string { return &c.BroadcastAddress }),
	truth("listen_on_broadcast_address", func(c *Config) *bool { return &c.ListenOnBroadcast }),
	text("broadcast_rpc_address", func(c *Config) *string { return &c.BroadcastRPCAddress }),
	number("native_transport_port", func(c *Config) *int { return &c.NativePort }),
	number("storage_port", func(c *Config) *int { return &c.StoragePort }),
	text("commitlog_directory", func(c *Config) *string { return &c.CommitlogDir }),
	{name: "endpoint_snitch", set: func(c *Config, v *yaml.Node, _ bool) error {
		c.Snitch = short(v.Value)
		if !strings.HasSuffix(c.Snitch, "Snitch") {
			return fmt.Errorf("unable to find snitch class %q", v.Value)
		}
		return nil
	}, value: func(c *Config) string { return c.Snitch }},
	encryption("client_encryption_options", func(c *Config) *Encryption { return &c.ClientEncryption }),
	{name: "seed_provider", set: setSeeds},
	// In Cassandra this is a system property, for starting a node that replaces a dead one.
	text("replace_address_first_boot", func(c *Config) *string { return &c.ReplaceAddress }),
	text("stable_name", func(c *Config) *string { return &c.StableName }),
	truth("stay_in_default_rack", func(c *Config) *bool { return &c.StayInDefaultRack }),
	truth("auto_bootstrap", func(c *Config) *bool { return &c.AutoBootstrap }),
	{name: "phi_convict_threshold", set: func(c *Config, v *yaml.Node, _ bool) (err error) {
		c.PhiConvictThreshold, err = parseNumber(v)
		return err
	}, value: func(c *Config) string { return strconv.FormatFloat(c.PhiConvictThreshold, 'g', -1, 64) }},
	choice("commitlog_sync", func(c *Config) *string { return &c.CommitlogSync }, "", "periodic", "batch", "group"),
	duration("commitlog_sync_period", "commitlog_sync_period_in_ms", func(c *Config) *time.Duration { return &c.CommitlogSyncPeriod }),
	duration("commitlog_sync_group_window", "commitlog_sync_group_window_in_ms", func(c *Config) *time.Duration { return &c.CommitlogGroupWindow }),
	size("commitlog_segment_size", "commitlog_segment_size_in_mb", "MiB", func(c *Config) *int64 { return &c.CommitlogSegmentBytes }),
	size("commitlog_total_space", "commitlog_total_space_in_mb", "MiB", func(c *Config) *int64 { return &c.CommitlogTotalBytes }),
	// memory_limit does not exist in Cassandra, where the JVM's options set the heap size and each kind of off-heap memory has its own
	// setting.
	looseSize("memory_limit", func(c *Config) *int64 { return &c.MemoryLimitBytes }),
	size("file_cache_size", "file_cache_size_in_mb", "MiB", func(c *Config) *int64 { return &c.FileCacheBytes }),
	size("key_cache_size", "key_cache_size_in_mb", "MiB", func(c *Config) *int64 { return &c.KeyCacheBytes }),
	size("row_cache_size", "row_cache_size_in_mb", "MiB", func(c *Config) *int64 { return &c.RowCacheBytes }),
	text("saved_caches_directory", func(c *Config) *string { return &c.SavedCachesDir }),
	seconds("key_cache_save_period", func(c *Config) *time.Duration { return &c.KeyCacheSavePeriod }),
	seconds("row_cache_save_period", func(c *Config) *time.Duration { return &c.RowCacheSavePeriod }),
	size("memtable_heap_space", "memtable_heap_space_in_mb", "MiB", func(c *Config) *int64 { return &c.MemtableHeapBytes }),
	size("memtable_offheap_space", "memtable_offheap_space_in_mb", "MiB", func(c *Config) *int64 { return &c.MemtableOffheapBytes }),
	{name: "memtable_cleanup_threshold", set: func(c *Config, v *yaml.Node, _ bool) (err error) {
		c.MemtableCleanupThreshold, err = parseNumber(v)
		return err
	}},
	number("compaction_backlog_limit", func(c *Config) *int { return &c.CompactionBacklog }),
	truth("autocompaction_on_startup_enabled", func(c *Config) *bool { return &c.AutoCompaction }),
	number("memtable_flush_writers", func(c *Config) *int { return &c.MemtableFlushWriters }),
	size("max_mutation_size", "max_mutation_size_in_kb", "KiB", func(c *Config) *int64 { return &c.MaxMutationBytes }),
	size("batch_size_warn_threshold", "batch_size_warn_threshold_in_kb", "KiB", func(c *Config) *int64 { return &c.BatchWarnBytes }),
	size("batch_size_fail_threshold", "batch_size_fail_threshold_in_kb", "KiB", func(c *Config) *int64 { return &c.BatchFailBytes }),
	number("unlogged_batch_across_partitions_warn_threshold", func(c *Config) *int { return &c.UnloggedBatchPartitions }),
	number("tombstone_warn_threshold", func(c *Config) *int { return &c.TombstonesWarn }),
	number("tombstone_failure_threshold", func(c *Config) *int { return &c.TombstonesFail }),
	size("native_transport_max_frame_size", "native_transport_max_frame_size_in_mb", "MiB", func(c *Config) *int64 { return &c.MaxFrameBytes }),
	size("native_transport_max_request_data_in_flight", "native_transport_max_concurrent_requests_in_bytes", "B",
		func(c *Config) *int64 { return &c.RequestBytes }),
	number("native_transport_max_concurrent_connections", func(c *Config) *int { return &c.MaxConnections }),
	number("native_transport_max_concurrent_connections_per_ip", func(c *Config) *int { return &c.MaxConnectionsPerIP }),
	choice("storage_compatibility_mode", func(c *Config) *string { return &c.StorageCompatibilityMode }, "", "CASSANDRA_4", "UPGRADING", "NONE"),
	// In Cassandra this is the system property cassandra.expiration_date_overflow_policy, which ignores case.
	{name: "expiration_date_overflow_policy", set: func(c *Config, v *yaml.Node, old bool) error {
		v = &yaml.Node{Kind: v.Kind, Value: strings.ToUpper(v.Value)}
		return choice("", func(c *Config) *string { return &c.ExpirationOverflow }, "", "REJECT", "CAP", "CAP_NOWARN").set(c, v, old)
	}, value: func(c *Config) string { return c.ExpirationOverflow }},
	choice("default_secondary_index", func(c *Config) *string { return &c.DefaultIndex }, "", "legacy_local_table", "sai"),
	renamed("enable_materialized_views", truth("materialized_views_enabled", func(c *Config) *bool { return &c.MaterializedViews })),
	truth("dynamic_data_masking_enabled", func(c *Config) *bool { return &c.Tables.Masking }),
	renamed("enable_sasi_indexes", truth("sasi_indexes_enabled", func(c *Config) *bool { return &c.Tables.SASI })),
	renamed("enable_drop_compact_storage", truth("drop_compact_storage_enabled", func(c *Config) *bool { return &c.Tables.DropCompact })),
	choice("cql_dialect", func(c *Config) *string { return (*string)(&c.Tables.Dialect) }, "", string(cql.Dialect5), string(cql.Dialect6)),
	truth("use_statements_enabled", func(c *Config) *bool { return &c.UseStatementsEnabled }),
	truth("auto_snapshot", func(c *Config) *bool { return &c.AutoSnapshot }),
	duration("auto_snapshot_ttl", "", func(c *Config) *time.Duration { return &c.AutoSnapshotTTL }),
	size("prepared_statements_cache_size", "prepared_statements_cache_size_mb", "MiB", func(c *Config) *int64 { return &c.PreparedStatementsBytes }),
}, internodeSettings, streamingSettings, atRestSettings, feedSettings, cdcSettings, diskSettings, clientSettings, tableSettings, logSettings, functionSettings,
	accessSettings(), sliceutil.Map(tuning.All, tuned), guardrailSettings(),
	addressSettings("listen", func(c *Config) *string { return &c.ListenAddress }, func(c *Config) *netInterface { return &c.ListenInterface }),
	addressSettings("rpc", func(c *Config) *string { return &c.RPCAddress }, func(c *Config) *netInterface { return &c.RPCInterface }))

// A few settings have two old names, but the type "setting" has room for only one. otherOldNames maps the extra old name to the name in
// the field setting.old.
var otherOldNames = map[string]string{
	"compaction_large_partition_warning_threshold":  "compaction_large_partition_warning_threshold_mb",
	"internode_socket_send_buffer_size_in_bytes":    "internode_send_buff_size_in_bytes",
	"internode_socket_receive_buffer_size_in_bytes": "internode_recv_buff_size_in_bytes",
}

// This function returns the setting with the given name, or nil. The result "old" is true if the given name is the setting's old name.
func find(name string) (s *setting, old bool) {
	name = cmp.Or(otherOldNames[name], name)
	for i := range settings {
		if settings[i].name == name {
			return &settings[i], false
		}
		if settings[i].old == name && name != "" {
			return &settings[i], true
		}
	}
	return nil, false
}

// Honoured reports whether Helenus supports a setting. The setting may be given by its old or its new name.
func Honoured(name string) bool {
	s, _ := find(name)
	return s != nil
}

// Set sets a supported setting from text. A dotted name sets an option of a block. The parameter "from" names the environment variable or
// flag that the value comes from, for error messages. The result "ok" is false if the setting is not supported.
func (c *Config) Set(from, name, value string) (ok bool, err error) {
	n := &yaml.Node{Kind: yaml.ScalarNode, Value: value}
	block, option, dotted := strings.Cut(name, ".")
	s, old := find(block)
	if s == nil {
		if err := CheckUnknown(name, value); err != nil && value != "" {
			return false, fmt.Errorf("%s: %w", from, err)
		}
		return false, nil
	}
	if dotted {
		options := &yaml.Node{Kind: yaml.MappingNode}
		if err := put(options, strings.Split(option, "."), n, 1); err != nil {
			return true, fmt.Errorf("%s: %w", from, err)
		}
		n = options
	}
	c.noteSecurity(from, block, n)
	if err := s.set(c, n, old); err != nil {
		return true, fmt.Errorf("%s: %w", from, err)
	}
	c.note(s, from, value, old)
	return true, nil
}

// setSeeds parses seed_provider. It accepts three forms: a list with one block, as in cassandra.yaml; a single block; or just the seeds,
// separated by commas.
func setSeeds(c *Config, v *yaml.Node, _ bool) (err error) {
	c.Seeds = nil
	defer func() { c.Given["seed_provider"] = strings.Join(c.Seeds, ",") }()
	if v.Kind == yaml.ScalarNode {
		c.Seeds, err = words(v)
		return err
	}
	provider := only(v)
	parameters := only(member(provider, "parameters"))
	seeds := member(parameters, "seeds")
	if seeds == nil {
		if class := member(provider, "class_name"); class != nil && short(class.Value) != "SimpleSeedProvider" {
			return fmt.Errorf("%q is not supported; supported: SimpleSeedProvider", class.Value)
		}
		return fmt.Errorf("expected parameters with seeds, as in {parameters: {seeds: 10.0.0.1}}")
	}
	if seeds.Tag != "!!null" {
		c.Seeds, err = words(seeds)
	}
	return err
}

// If v is a list, this function returns the list's last element. It returns any other value unchanged.
func only(v *yaml.Node) *yaml.Node {
	if v != nil && v.Kind == yaml.SequenceNode && len(v.Content) > 0 {
		return v.Content[len(v.Content)-1]
	}
	return v
}

// renamed returns a setting that had another name before.
func renamed(old string, s setting) setting {
	s.old = old
	return s
}

func truth(name string, at func(*Config) *bool) setting {
	return setting{name: name, set: func(c *Config, v *yaml.Node, _ bool) (err error) {
		*at(c), err = parseTruth(v)
		return err
	}, shown: func(c *Config) string { return strconv.FormatBool(*at(c)) }}
}

func text(name string, at func(*Config) *string) setting {
	return setting{name: name, set: func(c *Config, v *yaml.Node, _ bool) error {
		s, err := scalar(v)
		if err == nil && s != "" {
			*at(c) = s
		}
		return err
	}, value: func(c *Config) string { return *at(c) }}
}

func number(name string, at func(*Config) *int) setting {
	return setting{name: name, set: func(c *Config, v *yaml.Node, _ bool) error {
		n, err := parseWhole(v)
		if err == nil {
			*at(c) = n
		}
		return err
	}, shown: func(c *Config) string { return strconv.Itoa(*at(c)) }}
}

// This function returns a setting whose value must be one of the given words. The operator may write the value with or without the given
// prefix. The value is always stored with the prefix.
func choice(name string, at func(*Config) *string, prefix string, words ...string) setting {
	return setting{name: name, set: func(c *Config, v *yaml.Node, _ bool) error {
		w := strings.TrimPrefix(v.Value, prefix)
		// If there is no prefix, the words are matched regardless of case. With a prefix, the words are class names and must match
		// exactly.
		i := slices.IndexFunc(words, func(word string) bool { return word == w || prefix == "" && strings.EqualFold(word, w) })
		if i < 0 {
			return fmt.Errorf("expected one of %s, not %q", strings.Join(words, ", "), v.Value)
		}
		*at(c) = prefix + words[i]
		return nil
	}, value: func(c *Config) string { return strings.TrimPrefix(*at(c), prefix) }}
}

// short returns a class name without its package.
func short(class string) string { return class[strings.LastIndexByte(class, '.')+1:] }

func duration(name, old string, at func(*Config) *time.Duration) setting {
	return setting{name: name, old: old, unit: "ms", set: func(c *Config, v *yaml.Node, isOld bool) error {
		text := v.Value
		if isOld {
			text = strings.TrimSuffix(text, ".0") + "ms"
		}
		d, err := parseDuration(text)
		if err == nil {
			*at(c) = d
		}
		return err
	}, value: func(c *Config) string { return withUnit(int64(*at(c)), timeUnits) }}
}

// This function returns a duration setting whose value can also be a plain number of seconds.
func seconds(name string, at func(*Config) *time.Duration) setting {
	return setting{name: name, unit: "s", set: func(c *Config, v *yaml.Node, _ bool) error {
		text := v.Value
		if _, err := strconv.Atoi(text); err == nil {
			text += "s"
		}
		d, err := parseDuration(text)
		if err == nil {
			*at(c) = d
		}
		return err
	}, value: func(c *Config) string { return withUnit(int64(*at(c)), timeUnits) }}
}

func size(name, old, unit string, at func(*Config) *int64) setting {
	return quantity(name, old, unit, at, sizeUnits, parseSize)
}

// This function returns a setting whose value is a number followed by one of the given units. Under the setting's old name, the value is a
// plain number in the unit oldUnit.
func quantity(name, old, oldUnit string, at func(*Config) *int64, units []unit, parse func(string) (int64, error)) setting {
	return setting{name: name, old: old, unit: oldUnit, set: func(c *Config, v *yaml.Node, isOld bool) error {
		text := v.Value
		if isOld {
			text += oldUnit
		}
		n, err := parse(text)
		if err == nil {
			*at(c) = n
		}
		return err
	}, value: func(c *Config) string { return withUnit(*at(c), units) }}
}

// anySize matches sizes as Docker, Kubernetes and Java write them.
var anySize = regexp.MustCompile(`^(?i)(\d{1,9}(?:\.\d+)?) ?([kmgt])i?b?$`)

// looseSize returns a size setting that also accepts the units of Docker, Kubernetes and Java, such as 2g or 1.5Gi. All units are powers
// of 1024. Only settings that Cassandra does not have are defined this way, because the others must keep to Cassandra's units.
func looseSize(name string, at func(*Config) *int64) setting {
	s := size(name, "", "", at)
	set := s.set
	s.set = func(c *Config, v *yaml.Node, old bool) error {
		if m := anySize.FindStringSubmatch(v.Value); m != nil {
			n, _ := strconv.ParseFloat(m[1], 64)
			v = &yaml.Node{Value: fmt.Sprintf("%.0fKiB", math.Ldexp(n, 10*strings.Index("kmgt", strings.ToLower(m[2]))))}
		}
		return set(c, v, old)
	}
	return s
}

// The units of DurationSpec, DataStorageSpec and DataRateSpec. They are case-sensitive, and fractions are not allowed.
var (
	timeUnits = []unit{
		{"ns", 1}, {"us", int64(time.Microsecond)}, {"µs", int64(time.Microsecond)}, {"ms", int64(time.Millisecond)},
		{"s", int64(time.Second)}, {"m", int64(time.Minute)}, {"h", int64(time.Hour)}, {"d", 24 * int64(time.Hour)},
	}
	sizeUnits = []unit{{"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"B", 1}}
	rateUnits = []unit{{"B/s", 1}, {"KiB/s", 1 << 10}, {"MiB/s", 1 << 20}}
)

type unit struct {
	name   string
	factor int64
}

func parseDuration(s string) (time.Duration, error) {
	n, err := parseUnit(s, timeUnits, "a duration such as 10s or 500ms")
	return time.Duration(n), err
}

func parseSize(s string) (int64, error) { return parseUnit(s, sizeUnits, "a size such as 32MiB") }

// parseRate returns bytes per second. Source: org.apache.cassandra.config.DataRateSpec.
func parseRate(s string) (int64, error) { return parseUnit(s, rateUnits, "a rate such as 64MiB/s") }

// withUnit formats n with the largest unit that divides n without a remainder. 0 becomes "", because it means automatic or unlimited.
func withUnit(n int64, units []unit) string {
	if n == 0 {
		return ""
	}
	best := unit{factor: 0}
	for _, u := range units {
		if n%u.factor == 0 && u.factor > best.factor {
			best = u
		}
	}
	return strconv.FormatInt(n/best.factor, 10) + best.name
}

func parseUnit(s string, units []unit, want string) (int64, error) {
	i := len(s) - len(strings.TrimLeft(s, "0123456789"))
	for _, u := range units {
		if i > 0 && s[i:] == u.name {
			n, err := strconv.ParseInt(s[:i], 10, 64)
			if err != nil || n > (1<<63-1)/u.factor {
				return 0, fmt.Errorf("%q is out of range", s)
			}
			return n * u.factor, nil
		}
	}
	return 0, fmt.Errorf("expected %s, not %q", want, s)
}
