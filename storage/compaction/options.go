package compaction

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
)

// options holds a table's compaction options, with defaults filled in.
// Source: the fromOptions and constructors of org.apache.cassandra.db.compaction.*Options and unified.Controller, 5.0.
type options struct {
	class   string
	enabled bool

	minThreshold, maxThreshold int

	tombstoneThreshold float64
	tombstoneInterval  int64 // seconds
	uncheckedTombstone bool
	// tombstonesAsked is true if the table sets an option about tombstone compactions.
	tombstonesAsked bool
	onlyRepaired    bool
	provide         Provide

	bucketLow, bucketHigh float64
	minSize               int64 // bytes

	tableSize     int64 // bytes
	fanout        int
	singleUplevel bool

	windowSeconds  int64
	ticksPerSecond int64 // timestamp units per second, at least 1
	secondsPerTick int64 // seconds per timestamp unit, at least 1
	expiredEvery   int64 // seconds
	baseSeconds    int64
	maxWindow      int64 // seconds
	maxAgeTicks    int64 // in the unit of timestamps; 0 for no limit
	scaling        []int
	targetSize     int64
	shardMinSize   int64
	baseShards     int64
	growth         float64
	maxInputs      int
	flushSize      int64
	overlapChoice  string
}

// AutoCompaction reports whether the table's options enable background compaction.
func AutoCompaction(t *schema.Table) bool { return parseOptions(t.Options.Compaction).enabled }

// Thresholds returns min_threshold and max_threshold of a table.
func Thresholds(t *schema.Table) (low, high int) {
	o := parseOptions(t.Options.Compaction)
	return o.minThreshold, o.maxThreshold
}

func parseOptions(m map[string]string) *options {
	r := values(m)
	o := &options{
		class:   m["class"][strings.LastIndexByte(m["class"], '.')+1:],
		enabled: r.flag("enabled", true),

		minThreshold: int(r.number("min_threshold", 4)),
		maxThreshold: int(r.number("max_threshold", 32)),

		tombstoneThreshold: r.float("tombstone_threshold", 0.2),
		tombstoneInterval:  min(r.number("tombstone_compaction_interval", 86400), math.MaxInt64>>20),
		uncheckedTombstone: r.flag("unchecked_tombstone_compaction", false),
		onlyRepaired:       r.flag("only_purge_repaired_tombstones", false),

		bucketLow:  r.float("bucket_low", 0.5),
		bucketHigh: r.float("bucket_high", 1.5),
		minSize:    r.number("min_sstable_size", 50<<20),

		tableSize:     min(r.number("sstable_size_in_mb", 160), math.MaxInt32) << 20,
		fanout:        int(r.number("fanout_size", 10)),
		singleUplevel: r.flag("single_sstable_uplevel", false),

		ticksPerSecond: ticks(m["timestamp_resolution"]),
		secondsPerTick: 1,
		expiredEvery:   r.number("expired_sstable_check_frequency_seconds", 600),
		windowSeconds:  min(r.number("compaction_window_size", 1), math.MaxInt32) * unitSeconds(m["compaction_window_unit"]),
		baseSeconds:    r.number("base_time_seconds", 60),
		maxWindow:      r.number("max_window_size_seconds", 86400),

		targetSize:    r.bytes("target_sstable_size", 1<<30),
		shardMinSize:  r.bytes("min_sstable_size", 100<<20),
		baseShards:    min(r.number("base_shard_count", 4), schema.MaxBaseShards),
		growth:        r.share("sstable_growth", 0.333),
		maxInputs:     int(r.number("max_sstables_to_compact", 0)),
		flushSize:     r.bytes("flush_size_override", 0),
		overlapChoice: strings.ToUpper(m["overlap_inclusion_method"]),
	}
	for _, k := range []string{"tombstone_threshold", "tombstone_compaction_interval", "unchecked_tombstone_compaction"} {
		if _, ok := m[k]; ok {
			o.tombstonesAsked = true
		}
	}
	switch strings.ToUpper(m["provide_overlapping_tombstones"]) {
	case "ROW":
		o.provide = ProvideRow
	case "CELL":
		o.provide = ProvideCell
	}
	if days := r.float("max_sstable_age_days", 365000); days > 0 {
		o.maxAgeTicks = int64(days * 86400 * float64(o.ticksPerSecond))
	}
	if o.maxInputs <= 0 {
		o.maxInputs = 1<<31 - 1
	}
	if o.ticksPerSecond == 0 {
		o.ticksPerSecond, o.secondsPerTick = 1, unitSeconds(m["timestamp_resolution"])
	}
	o.scaling = scaling(m["scaling_parameters"])
	return o
}

// seconds converts a write timestamp to seconds. Like Java's TimeUnit, it saturates instead of overflowing.
func (o *options) seconds(timestamp int64) int64 {
	limit := math.MaxInt64 / o.secondsPerTick
	return min(max(timestamp/o.ticksPerSecond, -limit), limit) * o.secondsPerTick
}

// maxScaling bounds a scaling parameter, so that the product of two fanouts cannot overflow. No table has that many SSTables.
const maxScaling = 1 << 15

// scaling parses scaling_parameters: Tf is f-2, Lf is 2-f, N is 0. Source:
// UnifiedCompactionStrategy.parseScalingParameter.
func scaling(s string) []int {
	var out []int
	for p := range strings.SplitSeq(s, ",") {
		p = strings.TrimSpace(p)
		switch {
		case p == "":
		case p == "N":
			out = append(out, 0)
		case p[0] == 'T' || p[0] == 'L':
			f, err := strconv.Atoi(p[1:])
			if err != nil {
				continue
			}
			if p[0] == 'T' {
				out = append(out, f-2)
			} else {
				out = append(out, 2-f)
			}
		default:
			if w, err := strconv.Atoi(p); err == nil || errors.Is(err, strconv.ErrRange) {
				out = append(out, w)
			}
		}
	}
	for i, w := range out {
		out[i] = min(max(w, -maxScaling), maxScaling)
	}
	if len(out) == 0 {
		return []int{2}
	}
	return out
}

// unitSeconds returns the length of MINUTES, HOURS or DAYS in seconds.
func unitSeconds(unit string) int64 {
	switch strings.ToUpper(unit) {
	case "MINUTES":
		return 60
	case "HOURS":
		return 3600
	}
	return 86400
}

// ticks returns the number of timestamp_resolution units per second, 0 for units longer than a second.
func ticks(unit string) int64 {
	switch strings.ToUpper(unit) {
	case "NANOSECONDS":
		return 1e9
	case "MILLISECONDS":
		return 1e3
	case "SECONDS":
		return 1
	case "MINUTES", "HOURS", "DAYS":
		return 0
	}
	return 1e6
}

// values reads options by name. Missing or invalid ones get the default.
type values map[string]string

func (m values) number(name string, def int64) int64 {
	if n, err := strconv.ParseInt(m[name], 10, 64); err == nil {
		return n
	}
	return def
}

func (m values) float(name string, def float64) float64 {
	if f, ok := schema.ParseDouble(m[name]); ok {
		return f
	}
	return def
}

func (m values) flag(name string, def bool) bool {
	if v, ok := m[name]; ok {
		return strings.EqualFold(v, "true")
	}
	return def
}

// share reads a number between 0 and 1, or a percentage.
func (m values) share(name string, def float64) float64 {
	v, percent := strings.CutSuffix(m[name], "%")
	f, ok := schema.ParseDouble(v)
	if !ok {
		return def
	}
	if percent {
		f /= 100
	}
	return f
}

// This method reads an option that holds a size, such as "100MiB" or "1.5 GB". It returns the default def if the value is "auto". It also
// returns def for a number without a unit, which is how other strategies give a size in bytes.
func (m values) bytes(name string, def int64) int64 {
	size, why := schema.HumanBytes(m[name])
	if why != "" || math.IsNaN(size) {
		return def
	}
	return int64(min(max(size, 0), 1<<62))
}
