package guardrail

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// level says what happens when a statement violates a setting. The client gets a warning, or the statement fails, or the offending
// property is ignored.
type level uint8

const (
	warn level = iota
	fail
	ignore
	// capacity is not a real level. It is only the array index at which a Config stores the setting data_disk_usage_max_disk_size.
	capacity
)

// value is the value of one setting.
type value struct {
	// The flag "on" is true if the setting is active, so that a statement can violate it.
	on    bool
	n     int64 // a count, bytes or microseconds
	text  string
	words []string
}

// Config holds the values of all guardrail settings. A copy is independent of the original.
type Config struct {
	values [ruleCount][capacity + 1]value
}

// Setting is a guardrail setting of cassandra.yaml.
type Setting struct {
	Name string
	Rule Rule

	level level
	kind  kind
}

// Settings lists all settings.
var Settings = listSettings()

func listSettings() (all []Setting) {
	for r := range ruleCount {
		add := func(suffix string, l level) { all = append(all, Setting{rules[r].stem + suffix, r, l, rules[r].kind}) }
		switch rules[r].kind {
		case flag:
			add("_enabled", fail)
		case list:
			add("_warned", warn)
			add("_disallowed", fail)
		default:
			add("_warn_threshold", warn)
			add("_fail_threshold", fail)
		}
		switch r {
		case ZeroTTL, IntersectFiltering:
			add("_warned", warn)
		case TableProperties:
			add("_ignored", ignore)
		case DiskUsage:
			all = append(all, Setting{"data_disk_usage_max_disk_size", r, capacity, size})
		}
	}
	return all
}

// Find returns the setting that has the given name.
func Find(name string) (s Setting, ok bool) {
	for _, s := range Settings {
		if s.Name == name {
			return s, true
		}
	}
	return s, false
}

// Category returns the group in which nodetool shows the setting.
func (s Setting) Category() string {
	switch {
	case s.kind == flag:
		return "flags"
	case s.kind == list:
		return "values"
	case s.level == capacity:
		return "others"
	}
	return "thresholds"
}

// LogsOnly reports whether the setting is checked when SSTables are written, and not for statements.
func (s Setting) LogsOnly() bool { return s.Rule == PartitionSize || s.Rule == PartitionTombstones }

// IsThreshold reports whether the setting is the warning or the failure threshold of a guardrail. In Settings, the warning threshold comes
// first.
func (s Setting) IsThreshold() bool { return s.Category() == "thresholds" }

// Help returns a description of the setting. For a threshold, the description only names the quantity that is limited.
func (s Setting) Help() string {
	help := rules[s.Rule].help
	switch {
	case s.level == capacity:
		return "The disk size that counts as 100 % for the disk usage thresholds. By default it is the size of the node's data plus the free space."
	case s.kind == flag:
		return [...]string{warn: "Warn about ", fail: "Allow "}[s.level] + help + "."
	case s.kind == list:
		return help + [...]string{warn: " that cause a warning.", fail: " that are refused.", ignore: " that are dropped with a warning."}[s.level]
	case s.LogsOnly():
		return help + ". A violation is only logged, and no statement is refused"
	case s.Rule == MinReplication:
		return help + ". These thresholds are minimums, so a lower factor violates them"
	}
	return help
}

// Default returns Cassandra's defaults.
func Default() (c Config) {
	c.values[ZeroTTL][warn].on, c.values[IntersectFiltering][warn].on = true, true
	c.values[SSTableIndexes][warn] = value{on: true, n: 32, text: "32"}
	for r, limits := range map[Rule][]int64{StringTermSize: {1, 8}, FrozenTermSize: {1, 8}, VectorTermSize: {16, 32}} {
		for l, n := range limits {
			c.values[r][l] = value{on: true, n: n << 10, text: fmt.Sprint(n, "KiB")}
		}
	}
	return c
}

// Get returns the value of a setting as Cassandra shows it, "null" if it has none.
func (c *Config) Get(s Setting) string {
	v := &c.values[s.Rule][s.level]
	switch s.kind {
	case flag:
		return strconv.FormatBool(v.on == (s.level == warn))
	case list:
		return bracketed(v.words)
	case count:
		return cmp.Or(v.text, "-1")
	}
	return cmp.Or(v.text, "null")
}

func bracketed(words []string) string { return "[" + strings.Join(words, ", ") + "]" }

// Set parses the value of a setting. Commas separate the items of a list. Call Check after the last change.
func (c *Config) Set(s Setting, text string) error {
	v, err := s.parse(text)
	if err == nil {
		c.values[s.Rule][s.level] = v
	}
	return err
}

// On reports whether a rule has a setting that warns or refuses.
func (c *Config) On(r Rule) bool { return c.values[r][warn].on || c.values[r][fail].on }

// DiskSize returns data_disk_usage_max_disk_size in bytes, or 0.
func (c *Config) DiskSize() int64 { return c.values[DiskUsage][capacity].n }

// Check returns an error if guardrail settings contradict each other, or contradict defaultRF. That parameter is the value of the setting
// default_keyspace_rf.
func (c *Config) Check(defaultRF int) error {
	for r := range CreateIndex {
		w, f := c.values[r][warn], c.values[r][fail]
		wrong, should := f.n < w.n, "lower"
		if r == MinReplication {
			wrong, should = f.n > w.n, "greater"
		}
		if !w.on || !f.on || !wrong {
			continue
		}
		if rules[r].kind == duration {
			w.text, f.text = fmt.Sprint(w.n), fmt.Sprint(f.n)
		}
		//lint:ignore ST1005 the text is Cassandra's
		return fmt.Errorf("The warn threshold %s for %s_warn_threshold should be %s than the fail threshold %s", w.text, rules[r].stem, should, f.text)
	}
	const text = "%s_fail_threshold to be set (%d) cannot be %s than default_keyspace_rf (%d)"
	if f := c.values[MinReplication][fail]; f.on && f.n > int64(defaultRF) {
		return fmt.Errorf(text, rules[MinReplication].stem, f.n, "greater", defaultRF)
	}
	if f := c.values[MaxReplication][fail]; f.on && f.n < int64(defaultRF) {
		return fmt.Errorf(text, rules[MaxReplication].stem, f.n, "lesser", defaultRF)
	}
	return nil
}
