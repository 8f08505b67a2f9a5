// Package config reads cassandra.yaml into the settings that Helenus supports. It accepts both the old and the new name of a setting, each
// with its units. For any other name, it reports whether the name is unknown, has no effect in Helenus, or requests something that is not
// supported. Source: org.apache.cassandra.config.Config, YamlConfigurationLoader.
package config

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/helenusdb/helenus/cluster/admin/largest"
	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/cluster/instance/protections"
	"github.com/helenusdb/helenus/cluster/instance/sinks"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
)

// Config holds all settings of a node, including defaults.
type Config struct {
	ClusterName             string
	NumTokens               int
	TokensForRF             int      // replication factor for which tokens are distributed evenly
	InitialToken            []string // empty means random tokens
	Partitioner             string
	ListenAddress           string // address for other nodes
	BroadcastAddress        string // "" means ListenAddress
	ListenOnBroadcast       bool   // other nodes are accepted at BroadcastAddress too
	RPCAddress              string // address for clients
	BroadcastRPCAddress     string // "" means RPCAddress
	ListenInterface         netInterface
	RPCInterface            netInterface
	NativePort, StoragePort int
	Seeds                   []string // host or host:port; empty for a node without peers
	AutoBootstrap           bool
	ReplaceAddress          string // address of a dead node to replace
	StableName              string
	StayInDefaultRack       bool
	// AuthReplicas is an upper limit for the replication factor of system_auth. Up to this limit, the node keeps that factor equal to the
	// number of nodes. With 0 the factor is left alone. AuthReplicasLimit applies the default.
	AuthReplicas             int
	PhiConvictThreshold      float64
	Internode                Internode
	Streaming                Streaming
	Keys                     []keysource.Source         // the entries of encryption_at_rest
	FeedSinks                map[string]*sinks.Settings // the entries of feed_sinks
	DataDir, CommitlogDir    string                     // an empty CommitlogDir means a folder in DataDir
	MoreDataDirs             []string
	DiskPolicy, CommitPolicy string
	Snitch, DC, Rack         string
	RackNamed                bool   // a flag or a variable has named the rack
	Authenticator            string // class name without package
	Authorizer               string
	Superuser                Superuser
	ClientEncryption         Encryption
	AdminEncryption          Encryption
	// AdminForAllUsers lets every user of this machine call the admin endpoint without a login, even if the node requires logins.
	AdminForAllUsers bool
	// Console turns on the web console on the admin port.
	Console               bool
	History               bool
	TopPartitions         largest.Settings
	Access                auth.Settings
	CIDRModeNamed         bool   // cidr_authorizer has the parameter cidr_authorizer_mode
	CommitlogSync         string // periodic, batch or group
	CommitlogSyncPeriod   time.Duration
	CommitlogGroupWindow  time.Duration
	CommitlogSegmentBytes int64
	// CommitlogTotalBytes limits the disk space of the commit log. If it is 0, the limit equals the size of the memtables. That default is
	// kept between 1 and 8 GiB, and never exceeds a quarter of the volume.
	CommitlogTotalBytes int64
	MaxMutationBytes    int64 // 0 means half a segment
	// MemoryLimitBytes limits the resident memory. With 0 the limit is a share of the memory of the machine or of the control group.
	MemoryLimitBytes         int64
	MemtableHeapBytes        int64 // 0 or less means a share of the memory limit
	MemtableOffheapBytes     int64
	MemtableCleanupThreshold float64 // 0 means 0.5
	MemtableFlushWriters     int
	AutoCompaction           bool
	CompactionStripes        bool
	// DiskAccessMode allows direct reads if it is "auto".
	DiskAccessMode string
	// FileCacheBytes and KeyCacheBytes add up to the size of the cache for SSTable data. If both are 0, the size is a share of the memory
	// limit.
	FileCacheBytes int64
	KeyCacheBytes  int64
	RowCacheBytes  int64  // 0 means none
	SavedCachesDir string // "" means a folder in DataDir
	// KeyCacheSavePeriod and RowCacheSavePeriod say how often each cache is saved. 0 means never.
	KeyCacheSavePeriod      time.Duration
	RowCacheSavePeriod      time.Duration
	BatchWarnBytes          int64
	BatchFailBytes          int64
	UnloggedBatchPartitions int
	TombstonesWarn          int // per read; -1 means no limit
	TombstonesFail          int
	TombstonePolicy         string // auto, fail or continue; see Config.TombstoneFailure
	MaxFrameBytes           int64
	// RequestBytes limits the total size of the requests in flight. With 0 the limit is a share of the memory limit.
	RequestBytes             int64
	MaxConnections           int           // -1: no limit
	MaxConnectionsPerIP      int           // -1: no limit
	Tuning                   tuning.Values // the settings that package tuning declares
	StorageCompatibilityMode string        // CASSANDRA_4, UPGRADING or NONE
	ExpirationOverflow       string        // REJECT, CAP or CAP_NOWARN
	UseStatementsEnabled     bool
	PreparedStatementsBytes  int64
	CDC                      CDC
	Archiving                Archiving
	Guardrails               guardrail.Config
	Clients                  Clients
	Tables                   schema.Defaults
	Logs                     Logs
	Functions                Functions
	// Given holds the original text of each supported setting that was set. The key is the setting's current name, even if an old name was
	// used.
	Given map[string]string
	// This map records where each supported setting was set: in which file and line, in which environment variable, or with which flag.
	// The key is the setting's current name.
	from map[string]string
	// The method Notices reports these two lists. The list "notices" holds informational messages. The list "unused" holds the names of
	// settings that were given but have no effect.
	notices, unused []string
	// Protections says which security settings are on, and which were given without a value.
	Protections protections.Given
	// empty holds a warning for each security setting that was given without a value.
	empty []string
	// idle holds a warning for each option of a supported block that has no effect.
	idle []string
	// rackDC is the path of the cassandra-rackdc.properties file that was read, or is empty.
	rackDC string
	// This list holds the keys that are missing from cassandra-rackdc.properties. The possible entries are "dc" and "rack".
	unnamed []string
}

// Default returns the settings of a node without configuration. They are the values in Cassandra's default cassandra.yaml, with loopback
// addresses. Some packages can be used without a Config and so declare their own defaults. Default takes those values from there.
func Default() *Config {
	c := &Config{
		DC: "datacenter1", Rack: "rack1", Access: auth.DefaultSettings(), Guardrails: guardrail.Default(),
		Tuning: tuning.Values{}, Given: map[string]string{}, from: map[string]string{},
	}
	for i := range settings {
		if preset := settings[i].preset; preset != nil {
			preset(c)
		}
	}
	return c
}

// knownDefaults maps every setting of Cassandra 5.0 to its default ("null" for none, "?" for a nested map).
var knownDefaults = readDefaults()

func readDefaults() map[string]string {
	m := map[string]string{}
	for name, value := range tuning.Defaults() {
		switch block, _, nested := strings.Cut(name, "."); {
		case nested:
			m[block] = "?"
		case value == nil:
			m[name] = "null"
		default:
			m[name] = cmp.Or(*value, "(empty)")
		}
	}
	return m
}

// Load reads a cassandra.yaml file, and applies its values on top of the current ones. An unknown name is an error in strict mode, and
// causes a warning otherwise. A setting that requests something unsupported also causes a warning. Errors and warnings give the file and
// the line.
func (c *Config) Load(path string, strict bool) (warnings []string, err error) {
	text, err := readFile(path)
	if err != nil {
		return nil, err
	}
	c.Protections.File = absolute(path)
	if warnings, err = c.parse(path, text, strict); err != nil {
		return nil, err
	}
	if c.Archiving, err = loadArchiving(filepath.Join(filepath.Dir(path), "commitlog_archiving.properties")); err != nil {
		return nil, err
	}
	for _, kind := range []string{"listen", "rpc"} {
		if c.Given[kind+"_address"] != "" && c.Given[kind+"_interface"] != "" {
			return nil, fmt.Errorf("%s: Set %s_address OR %s_interface, not both", path, kind, kind)
		}
	}
	return warnings, c.Check()
}

func (c *Config) parse(path string, text []byte, strict bool) (warnings []string, err error) {
	top, err := parseYAML(path, text)
	if top == nil || err != nil {
		return nil, err
	}
	if top.Kind != yaml.MappingNode {
		return nil, fmt.Errorf("%s:%d: expected settings of the form name: value", path, top.Line)
	}
	if err := nest(path, top); err != nil {
		return nil, err
	}
	// If a name occurs several times, only its last occurrence counts.
	last := map[string]*yaml.Node{}
	for i := 0; i < len(top.Content); i += 2 {
		last[top.Content[i].Value] = top.Content[i]
	}
	for i := 0; i+1 < len(top.Content); i += 2 {
		key, value := top.Content[i], top.Content[i+1]
		at := fmt.Sprintf("%s:%d", path, key.Line)
		if again := last[key.Value]; again != key {
			if slices.Contains(securitySettings, key.Value) && !isEmpty(value) && isEmpty(member(top, key.Value)) {
				return nil, fmt.Errorf("%s: line %d sets %s again, without a value: remove one of the two", at, again.Line, key.Value)
			}
			warnings = append(warnings, fmt.Sprintf("%s: %s has no effect: line %d sets it again", at, key.Value, again.Line))
			continue
		}
		s, old := find(key.Value)
		if old && last[s.name] != nil {
			return nil, fmt.Errorf("%s: %s is the old name of %s, which line %d sets: keep one of the two", at, key.Value, s.name, last[s.name].Line)
		}
		// An unknown name is allowed if it serves to define a YAML anchor, and the file refers to that anchor.
		if s == nil && !known(key.Value) && value.Anchor != "" && isUsed(value.Anchor, text) {
			continue
		}
		if err := cmp.Or(checkIndented(path, key.Value, value), checkUnindented(at, key.Value, value)); err != nil {
			return nil, err
		}
		c.noteSecurity(at, key.Value, value, protections.OwnLine)
		if s == nil && value.Tag != "!!null" {
			if err := CheckUnknown(key.Value, cmp.Or(member(value, "class_name"), member(value, "enabled"), value).Value); err != nil {
				return nil, fmt.Errorf("%s: %w", at, err)
			}
		}
		switch {
		case value.Tag == "!!null" && (s == nil || !s.nullable):
		case s != nil:
			if err := s.set(c, value, old); err != nil {
				return nil, fmt.Errorf("%s: %s: %w", at, key.Value, err)
			}
			if c.from[s.name] = at; value.Kind == yaml.ScalarNode {
				c.note(s, at, value.Value, old)
			}
		case known(key.Value):
			if w := c.ignore(key.Value, value); w != "" {
				warnings = append(warnings, at+": "+w)
			}
		case isRemoved(key.Value):
			if value.Value != removed[key.Value] {
				warnings = append(warnings, fmt.Sprintf("%s: %s has no effect: Cassandra has removed it", at, key.Value))
			} else {
				c.unused = append(c.unused, key.Value)
			}
		default:
			text := fmt.Sprintf("%s: unknown setting %q", at, key.Value)
			if near := nearest(key.Value); near != "" {
				text += fmt.Sprintf("; did you mean %q?", near)
			}
			if strict {
				return nil, fmt.Errorf("%s", text)
			}
			warnings = append(warnings, text)
		}
	}
	return warnings, nil
}

// This function reports whether Cassandra 5.0 has a setting with the given name. Callers use it for settings that Helenus does not
// support.
func known(name string) bool {
	_, ok := knownDefaults[name]
	return ok
}

// Partly returns a warning for each setting that was set, but that Helenus implements only in part, and for each security setting that
// was given without a value.
func (c *Config) Partly() []string {
	return slices.Concat(c.idleGuardrails(), c.idleLimits(), c.idleEncryption(), c.doubtfulPlace(), c.empty, c.idle)
}

// nearest returns the name of a setting that is spelled similarly to the given name, or "" if there is none.
func nearest(name string) string {
	names := slices.Collect(maps.Keys(knownDefaults))
	for i := range settings {
		names = append(names, settings[i].name)
	}
	return cql.Nearest(name, names)
}

// Check returns an error if a setting is out of range or settings contradict each other, and says where they were set.
func (c *Config) Check() error {
	for i := range settings {
		if check := settings[i].check; check != nil {
			if err := check(c); err != nil {
				return err
			}
		}
	}
	switch {
	case len(c.InitialToken) > 0 && c.Given["num_tokens"] != "" && len(c.InitialToken) != c.NumTokens:
		return c.refuse("initial_token", "initial_token has %d tokens, num_tokens is %d", len(c.InitialToken), c.NumTokens)
	case c.MaxMutationBytes*2 > c.CommitlogSegmentBytes:
		return c.refuse("commitlog_segment_size", "commitlog_segment_size must be at least twice the size of max_mutation_size")
	}
	return cmp.Or(c.checkEncryption(), c.Guardrails.Check(int(c.Tuning.Of(tuning.DefaultKeyspaceRF))))
}

// refuse returns an error about a setting, which begins with the place where the setting was set.
func (c *Config) refuse(name, format string, args ...any) error {
	if from := c.from[name]; from != "" {
		format, args = "%s: "+format, append([]any{from}, args...)
	}
	return fmt.Errorf(format, args...)
}
