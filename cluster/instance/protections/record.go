package protections

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Entry is a protection that was on at the last start.
type Entry struct {
	// Value is the value of the setting. It is "" if that may hold a password, or if version 0.4.0 has written the record.
	Value string `json:"value,omitempty"`
	// Variable says that a variable, a property or a flag has given the value.
	Variable bool `json:"variable,omitempty"`
	// File is the settings file of that start. It is "" if there was none, or if it had Cassandra's stock line for the setting. So a stock
	// line that the same file has now was put there by the operator.
	File string `json:"file,omitempty"`
}

// These are the names under which a record keeps Given.Untold and Given.AwaitsRoles.
const untoldEntry, awaitsRolesEntry = "untold", "awaits_roles"

// record is the content of smallfile.Protections. The file has one name a line, and then the entries as one line of JSON.
type record struct {
	// names lists the settings and options that an empty value must not turn off.
	names   []string
	entries map[string]Entry
}

func (r record) encode() (string, error) {
	if len(r.names) == 0 && len(r.entries) == 0 {
		return "", nil
	}
	entries, err := json.Marshal(r.entries)
	return strings.Join(append(slices.Clip(r.names), string(entries)), "\n"), err
}

func load(fsys vfs.FS, dir string) (record, error) {
	text, err := smallfile.Protections.Load(fsys, dir)
	if smallfile.Protections.Fatal(err) {
		return record{}, err
	}
	names, entries, found := strings.Cut(string(text), "{")
	r := record{strings.Fields(names), map[string]Entry{}}
	if !found { // version 0.4.0 wrote only the names
		for _, name := range r.names {
			r.entries[name] = Entry{}
		}
	} else if err := json.Unmarshal([]byte("{"+entries), &r.entries); err != nil {
		return record{}, fmt.Errorf("%s: %w", smallfile.Protections.Path(dir), vfs.ErrDamaged)
	}
	return r, nil
}

// Remember records the protections that are on. The map has the value of each one that must outlast its settings, or "" in place of a
// value that must not be stored. Remember writes only if something has changed.
func (g *Given) Remember(fsys vfs.FS, dir string, lasting map[string]string) error {
	if dir == "" {
		return nil
	}
	now := record{slices.DeleteFunc(slices.Sorted(maps.Keys(g.on)), func(name string) bool { return !g.on[name] }), map[string]Entry{}}
	for name, value := range lasting {
		e, kept := g.kept[name]
		if !kept {
			e = Entry{Variable: g.sources[name] == Variable}
			if !g.stock[name] {
				e.File = g.File
			}
		}
		e.Value = value
		now.entries[name] = e
	}
	if g.Untold {
		now.entries[untoldEntry] = Entry{}
	}
	if g.AwaitsRoles {
		now.entries[awaitsRolesEntry] = Entry{}
	}
	if before, err := load(fsys, dir); err == nil && slices.Equal(before.names, now.names) && maps.Equal(before.entries, now.entries) {
		return nil
	}
	text, err := now.encode()
	if err != nil {
		return err
	}
	return smallfile.Protections.Save(fsys, dir, []byte(text))
}

// Unrevoked returns the protections of the last start that the operator has not named since. The caller passes over those that are on.
// It sets g.Untold and g.AwaitsRoles if the last start has ended with them.
func (g *Given) Unrevoked(fsys vfs.FS, dir string) (map[string]Entry, error) {
	if dir == "" {
		return nil, nil
	}
	r, err := load(fsys, dir)
	if _, found := r.entries[untoldEntry]; found {
		g.Untold = true
	}
	if _, found := r.entries[awaitsRolesEntry]; found {
		g.AwaitsRoles = true
	}
	for name, e := range r.entries {
		if g.Names(name) || (g.stock[name] && g.HasFileOf(e)) {
			g.revoked = append(g.revoked, name)
			delete(r.entries, name)
		}
	}
	return r.entries, err
}

// IsRevoked reports whether Unrevoked has left out a protection of the last start.
func (g *Given) IsRevoked(name string) bool { return slices.Contains(g.revoked, name) }
