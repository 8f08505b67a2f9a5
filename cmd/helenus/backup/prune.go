package backup

import (
	"context"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Prune deletes old backups after the successful backup "last". It considers only earlier backups of the same cluster. It deletes those
// that are incomplete, and those that at least "keep" newer backups can replace, including "last". Like Remove, Prune must not run while a
// backup is running.
func Prune(ctx context.Context, s Store, last *Manifest, keep int, report *Report) error {
	all, err := List(ctx, s)
	if err != nil {
		return err
	}
	old := superseded(all, last, keep)
	for _, m := range all {
		if m.ClusterID == last.ClusterID && m.Created.After(last.Created) {
			report.printf("Backup %s is kept, because it has a later date than the new one. If a clock was wrong, remove it", m.Name)
		}
		if names := sortedSet(sliceutil.Map(last.lacksBeyond(m), lack.name)); len(names) > 0 && m.precedes(last) && !slices.Contains(old, m) {
			report.printf("Backup %s is kept, because the new backup may lack its rows of %s", m.Name, strings.Join(names, ", "))
		}
	}
	for _, m := range old {
		if _, err := Remove(ctx, s, m.Name); err != nil {
			return err
		}
		report.printf("Backup %s is removed", m.Name)
	}
	return nil
}

// superseded returns the backups that Prune deletes, newest first. The list "all" must be ordered from the oldest to the newest.
func superseded(all []*Manifest, last *Manifest, keep int) (old []*Manifest) {
	kept := []*Manifest{last}
	for _, m := range slices.Backward(all) {
		switch {
		case !m.precedes(last):
		case m.Complete && sliceutil.Count(kept, func(newer *Manifest) bool { return newer.replaces(m) }) < keep:
			kept = append(kept, m)
		default:
			old = append(old, m)
		}
	}
	return old
}

// precedes reports whether m is an earlier backup of the same cluster.
func (m *Manifest) precedes(last *Manifest) bool {
	return m.Name != last.Name && m.ClusterID == last.ClusterID && last.Created.After(m.Created)
}

// replaces reports whether m can take the place of an older backup. It must have the roles and all keyspaces that its cluster had, and
// may lack only what the older backup may lack too.
func (m *Manifest) replaces(older *Manifest) bool {
	for _, spans := range m.Spans { // they name all keyspaces of the cluster, whichever were copied
		for name := range spans {
			if (!schema.IsSystem(name) || name == authKeyspace) && !slices.Contains(m.Keyspaces, name) {
				return false
			}
		}
	}
	return len(m.lacksBeyond(older)) == 0
}

// lacksBeyond returns what m may lack although an older backup has it. A lack of the older backup makes up only for the same lack of m, or
// for m's skipped nodes. Otherwise a loss of rows would remove the last good backup of a cluster in which a node has long been down.
func (m *Manifest) lacksBeyond(older *Manifest) []lack {
	theirs := older.lacks(older.Keyspaces)
	return slices.DeleteFunc(m.lacks(older.Keyspaces), func(l lack) bool {
		return slices.ContainsFunc(theirs, func(o lack) bool { return o == l || l.cause == skipped && o.keyspace == l.keyspace && o.table == "" })
	})
}
