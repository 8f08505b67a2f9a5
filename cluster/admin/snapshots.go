package admin

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// Snapshotter has the methods behind the admin operations about snapshots.
type Snapshotter interface {
	operations.Schemer
	// Snapshot takes a snapshot of the given tables, and names it with the tag. The snapshot expires after ttl, or never if ttl is 0.
	Snapshot(ctx context.Context, tag string, skipFlush bool, ttl time.Duration, tables []*schema.Table) error
	// ListSnapshots lists all snapshots, including the snapshots of dropped tables.
	ListSnapshots() ([]operations.Snapshot, error)
	// ClearSnapshots removes the snapshots for which f is true, except snapshots that a backup is copying.
	ClearSnapshots(f func(*operations.Snapshot) bool) error
}

// These are the admin operations (verbs) that call the methods of the interface Snapshotter.
var (
	SnapshotVerb      = command("snapshot", detached|relayed, snapshot)
	ListSnapshotsVerb = query("listsnapshots", harmless, listSnapshots)
	ClearSnapshotVerb = warningCommand("clearsnapshot", detached|relayed, clearSnapshot)
)

// SnapshotArguments are the arguments of nodetool snapshot. The field Keyspaces selects whole keyspaces, and the field Table narrows a
// single keyspace to one table. Alternatively, the field List names tables as keyspace.table. If none of these fields is set, the snapshot
// covers all keyspaces.
type SnapshotArguments struct {
	Tag       string   `json:"tag"`
	Keyspaces []string `json:"keyspaces,omitempty"`
	Table     string   `json:"table,omitempty"`
	List      []string `json:"list,omitempty"`
	SkipFlush bool     `json:"skip_flush,omitempty"`
	// TTL is the lifetime of the snapshot in seconds. With 0 the snapshot never expires.
	TTL int64 `json:"ttl,omitempty"`
}

func snapshot(ctx context.Context, n Snapshotter, a SnapshotArguments) error {
	if a.Tag == "" {
		return operations.Refused("You must supply a snapshot name.")
	}
	if strings.Contains(a.Tag, "/") {
		return operations.Refused("Snapshot name cannot contain /")
	}
	if a.Tag == "." || a.Tag == ".." || strings.ContainsFunc(a.Tag, unfit) || len(a.Tag) > maxTag {
		return operations.Refused("Snapshot name %q cannot be the name of a folder", a.Tag)
	}
	tables, err := a.tables(n.Schema())
	if err != nil {
		return err
	}
	return n.Snapshot(ctx, a.Tag, a.SkipFlush, time.Duration(a.TTL)*time.Second, tables)
}

// maxTag bounds the name of a snapshot, in bytes.
const maxTag = 200

// unfit reports whether a character is forbidden in the name of a folder.
func unfit(r rune) bool { return r < ' ' || r == '\\' || r == 0x7f }

// tables returns the tables that the snapshot must include.
func (a *SnapshotArguments) tables(s *schema.Snapshot) ([]*schema.Table, error) {
	switch {
	case len(a.List) > 0 && len(a.Keyspaces) > 0:
		return nil, operations.Refused("When specifying the Keyspace table list (using -kt,--kt-list,-kc,--kc.list), you must not also specify keyspaces to snapshot")
	case a.Table != "" && len(a.Keyspaces) != 1:
		return nil, operations.Refused("When specifying the table for a snapshot, you must specify one and only one keyspace")
	case len(a.List) > 0:
		return listed(s, a.List)
	case len(a.Keyspaces) == 0:
		return (&operations.Names{}).Find(s, operations.Argument)
	}
	var out []*schema.Table
	for _, name := range a.Keyspaces {
		ks := s.Keyspaces.At(name)
		switch {
		case ks == nil:
			return nil, operations.Argument("Keyspace %s does not exist", name)
		case a.Table == "":
			out = append(out, operations.StoredTables(ks)...)
		case ks.Tables.At(a.Table) == nil:
			return nil, operations.Argument(operations.UnknownTable, name, a.Table)
		default:
			out = append(out, ks.Tables.At(a.Table))
		}
	}
	return out, nil
}

// listed resolves names of the form keyspace.table.
func listed(s *schema.Snapshot, names []string) ([]*schema.Table, error) {
	var out []*schema.Table
	for _, name := range names {
		ks, table, ok := strings.Cut(name, ".")
		if !ok {
			return nil, operations.Argument("%q is not a keyspace.table", name)
		}
		t, err := (&operations.Names{Keyspace: ks, Tables: []string{table}}).Find(s, operations.Argument)
		if err != nil {
			return nil, err
		}
		out = append(out, t...)
	}
	return out, nil
}

// Snapshots is the answer to listsnapshots.
type Snapshots struct {
	Snapshots []operations.Snapshot `json:"snapshots"`
}

func listSnapshots(_ context.Context, n Snapshotter, _ Nothing) (Snapshots, error) {
	list, err := n.ListSnapshots()
	return Snapshots{list}, err
}

// ClearArguments are the arguments of clearsnapshot.
type ClearArguments struct {
	// Tag must be empty if the field All is true.
	Tag       string   `json:"tag,omitempty"`
	All       bool     `json:"all,omitempty"`
	Keyspaces []string `json:"keyspaces,omitempty"` // empty: all
	// OlderThan selects only snapshots that were created before this time, in milliseconds since 1970. 0 selects snapshots of any age.
	OlderThan int64 `json:"older_than,omitempty"`
}

func clearSnapshot(_ context.Context, n Snapshotter, a ClearArguments) (warning string, err error) {
	switch {
	case a.Tag == "" && !a.All:
		return "", operations.Argument("Specify snapshot name or --all")
	case a.Tag != "" && a.All:
		return "", operations.Argument("Specify only one of snapshot name or --all")
	}
	held := map[string]bool{}
	err = n.ClearSnapshots(func(s *operations.Snapshot) bool {
		picked := (a.All || s.Tag == a.Tag) && (len(a.Keyspaces) == 0 || slices.Contains(a.Keyspaces, s.Keyspace)) &&
			(a.OlderThan == 0 || s.Created < a.OlderThan)
		if picked && s.Held {
			held[s.Tag] = true
		}
		return picked
	})
	if err != nil || len(held) == 0 {
		return "", err
	}
	warning = "Snapshot " + strings.Join(slices.Sorted(maps.Keys(held)), ", ") + " is being copied by helenus backup. It can be cleared a minute after that has stopped"
	if !a.All {
		return "", operations.Refused("%s", warning)
	}
	return warning, nil
}
