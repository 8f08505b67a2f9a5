// Package protections remembers which security settings were on at a node's last start, so that none is turned off by accident.
//
// One accident is a start without the variables or the file of the last one. The other is a template whose variable is not set, and which
// leaves a setting empty. Some deployments do so on purpose, so an empty value alone is no reason to refuse a start.
package protections

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/storage/vfs"
)

// All is the name for an empty value that stands for all settings, such as the path of the settings file.
const All = "*"

// Given is what the settings of one start say about security. An option of a block has a dotted name. The zero value is ready to use.
type Given struct {
	// on holds the settings that have a value. It is true for those whose value turns a protection on.
	on map[string]bool
	// empty says where each setting without a value was given.
	empty map[string]string
	// File identifies the settings file. It is "" if there is none, or if it is the unchanged file of a container image.
	File string
	// Untold says that the node is new or restored, and has yet to find out whether its cluster has logins. The record keeps that.
	Untold bool
	// AwaitsRoles says that the node is restored from a snapshot with logins, and has yet to see a role. The record keeps that.
	AwaitsRoles bool
	// sources has the source that has won for each setting, and stock the settings for which the file has Cassandra's stock line.
	sources map[string]Source
	stock   map[string]bool
	// kept holds the protections that no setting has asked for, and that are on because the node or its cluster had them before.
	kept map[string]Entry
	// revoked lists the protections of the last start about which the operator has decided anew.
	revoked []string
}

// Source is the kind of place that gives a setting its value.
type Source int

const (
	// StockLine is a line of the settings file with the value that Cassandra ships. It shows no decision of the operator.
	StockLine Source = iota + 1
	// OwnLine is any other line of the settings file.
	OwnLine
	// Variable is an environment variable, a property or a flag.
	Variable
)

// SetSource notes where a setting has got its value.
func (g *Given) SetSource(name string, s Source) {
	if g.sources == nil {
		g.sources, g.stock = map[string]Source{}, map[string]bool{}
	}
	g.sources[name] = s
	g.stock[name] = g.stock[name] || s == StockLine
}

// Names reports whether the operator has given a setting a value. A stock line does not count.
func (g *Given) Names(name string) bool {
	return g.sources[name] == OwnLine || g.sources[name] == Variable
}

// HasFileOf reports whether this start has the settings file that an entry names.
func (g *Given) HasFileOf(e Entry) bool { return e.File != "" && e.File == g.File }

// Keep notes that a protection is on although no setting asks for it. The next record has the same entry for it.
func (g *Given) Keep(name string, e Entry) {
	if g.kept == nil {
		g.kept = map[string]Entry{}
	}
	g.kept[name] = e
}

// IsKept reports whether Keep was called for a setting.
func (g *Given) IsKept(name string) bool {
	_, kept := g.kept[name]
	return kept
}

// Set notes that a setting has a value, and whether that value turns its protection on.
func (g *Given) Set(name string, on bool) {
	if g.on == nil {
		g.on = map[string]bool{}
	}
	g.on[name] = on
	delete(g.empty, name)
}

// SetEmpty notes that a line or variable gives a setting no value.
func (g *Given) SetEmpty(name, where string) {
	if g.empty == nil {
		g.empty = map[string]string{}
	}
	g.empty[name] = where
}

// Check returns an error if a protection that was on at the last start of a data folder is off because of an empty value.
func (g *Given) Check(fsys vfs.FS, dir string) error {
	if len(g.empty) == 0 || dir == "" {
		return nil
	}
	before, err := load(fsys, dir)
	if err != nil {
		return fmt.Errorf("%s is empty, and the node cannot tell whether that turns a protection off: %w", slices.Sorted(maps.Values(g.empty))[0], err)
	}
	for _, name := range before.names {
		block, _, _ := strings.Cut(name, ".")
		where := cmp.Or(g.empty[name], g.empty[block], g.empty[All])
		if name == "authenticator" { // a superuser's password turns logins on, even beside AllowAllAuthenticator
			where = cmp.Or(where, g.empty["superuser_password"], g.empty["superuser_password_file"])
		}
		if where != "" && !g.on[name] {
			return fmt.Errorf("%s is empty, which would turn off %s. Give it a value, or remove it to run without that protection", where, name)
		}
	}
	return nil
}
