// Package tuning holds what several layers of the node need to know about settings: Cassandra's defaults, and the settings that can change
// while a node runs.
package tuning

import (
	"fmt"
	"math"
	"strconv"
)

// These are the settings that nodetool can change. Declaring a setting here makes it available in cassandra.yaml, nodetool setsetting and
// system_views.settings.
var (
	IncrementalBackups = declare(Setting{Name: "incremental_backups", Most: 1})
	DefaultKeyspaceRF  = declare(Setting{Name: "default_keyspace_rf", Default: 1, Least: 1, Most: math.MaxInt32})
	ViewBuilders       = declare(Setting{Name: "concurrent_materialized_view_builders", Default: 1, Least: 1, Most: math.MaxInt32})
	SnapshotLinks      = declare(Setting{Name: "snapshot_links_per_second", Most: math.MaxInt32})
	KeysToSave         = declare(Setting{Name: "key_cache_keys_to_save", Default: math.MaxInt32, Most: math.MaxInt32})
	RowsToSave         = declare(Setting{Name: "row_cache_keys_to_save", Default: math.MaxInt32, Most: math.MaxInt32})
	ColumnIndexSize    = declare(Setting{Name: "column_index_size", Default: -1, Least: 1, Most: math.MaxInt32 >> 10, Unit: "KiB"})
)

// Setting describes a setting that can be changed at run time. The setting's value is an integer. A setting whose upper bound is 1 is a
// boolean.
type Setting struct {
	Name                 string
	Default, Least, Most int
	// Unit is printed after the number. A setting with a unit has its own parsing rule in the configuration code.
	Unit string
}

// All lists the settings.
var All []*Setting

func declare(s Setting) *Setting {
	All = append(All, &s)
	return &s
}

// Find returns the setting with the given name.
func Find(name string) (*Setting, error) {
	for _, s := range All {
		if s.Name == name {
			return s, nil
		}
	}
	return nil, fmt.Errorf("%s cannot be changed while the node runs", name)
}

// Text returns a value as Cassandra shows it.
func (s *Setting) Text(value int) string {
	if s.Most == 1 {
		return strconv.FormatBool(value == 1)
	}
	return strconv.Itoa(value) + s.Unit
}

// Values holds the settings that the operator has configured, with their values. It may be nil.
type Values map[*Setting]int

// Of returns the value that was given for s, raised to s.Least if it is lower. If no value was given, it returns the default.
func (v Values) Of(s *Setting) int {
	if value, ok := v[s]; ok {
		return max(value, s.Least)
	}
	return s.Default
}
