package backup

import (
	"context"
	"slices"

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
	for _, m := range superseded(all, last, keep) {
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
		case m.Name == last.Name || m.ClusterID != last.ClusterID || !last.Created.After(m.Created):
		case m.Complete && sliceutil.Count(kept, func(newer *Manifest) bool { return newer.replaces(m) }) < keep:
			kept = append(kept, m)
		default:
			old = append(old, m)
		}
	}
	return old
}

// replaces reports whether m can take the place of an older backup. It must have the roles and all keyspaces that its cluster had, and
// may be partial only in keyspaces that the older backup does not have in full either.
func (m *Manifest) replaces(older *Manifest) bool {
	for _, spans := range m.Spans { // they name all keyspaces of the cluster, whichever were copied
		for name := range spans {
			if (!schema.IsSystem(name) || name == authKeyspace) && !slices.Contains(m.Keyspaces, name) {
				return false
			}
		}
	}
	return sliceutil.All(among(m.Keyspaces, older.Keyspaces), func(name string) bool { return !m.mayLackRows(name) || older.mayLackRows(name) })
}

// mayLackRows reports whether the backup may hold only a part of a keyspace that it has copied.
func (m *Manifest) mayLackRows(keyspace string) bool {
	return m.SkippedNodes || slices.Contains(m.Partial, keyspace) || slices.Contains(m.Owed, keyspace)
}
