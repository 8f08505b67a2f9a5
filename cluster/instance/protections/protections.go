// Package protections keeps an empty value from turning off a protection of a node.
//
// A template whose variable is not set leaves a setting empty. Some deployments do so on purpose, so an empty value alone is no reason to
// refuse a start. The node therefore remembers which security settings were on at its last start, and refuses only to lose one of those.
package protections

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/storage/smallfile"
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
	before, err := read(fsys, dir)
	if err != nil {
		return fmt.Errorf("%s is empty, and the node cannot tell whether that turns a protection off: %w", slices.Sorted(maps.Values(g.empty))[0], err)
	}
	for _, name := range before {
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

// Remember records the protections that are on. It writes only if they have changed.
func (g *Given) Remember(fsys vfs.FS, dir string) error {
	if dir == "" {
		return nil
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(g.on)), func(name string) bool { return !g.on[name] })
	if before, err := read(fsys, dir); err == nil && slices.Equal(before, names) {
		return nil
	}
	return smallfile.Protections.Save(fsys, dir, []byte(strings.Join(names, "\n")))
}

func read(fsys vfs.FS, dir string) ([]string, error) {
	text, err := smallfile.Protections.Load(fsys, dir)
	if smallfile.Protections.Fatal(err) {
		return nil, err
	}
	return strings.Fields(string(text)), nil
}
