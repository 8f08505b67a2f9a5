package tableops

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/snapshot"
)

// sameStatement is how far apart the times may be at which two nodes take their automatic snapshots for one TRUNCATE or DROP. It is the
// default of truncate_request_timeout.
const sameStatement = time.Minute

// foldersToImport returns the folders of the snapshot that nodetool import --snapshot names. The snapshot may belong to a dropped table
// that had the name of t.
func (ops *Service) foldersToImport(t *schema.Table, tag string) ([]string, error) {
	all, err := ops.opts.Engine.Snapshots().Tagged("")
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(s snapshot.Snapshot) bool { return s.Keyspace != t.Keyspace || s.Table != t.Name })
	found := sliceutil.Filter(all, func(s snapshot.Snapshot) bool { return s.Tag == tag })
	if len(found) == 0 {
		found = sliceutil.Filter(all, func(s snapshot.Snapshot) bool { return ofSameStatement(s.Tag, tag) })
	}
	switch len(found) {
	case 0:
		return nil, admin.Refused("This node has no snapshot %s of %s.%s. A TRUNCATE or DROP leaves none on a node that has no rows of the table", tag, t.Keyspace, t.Name)
	case 1:
		return ops.snapshotFolders(found[0].Dir()), nil
	}
	dirs := sliceutil.Map(found, func(s snapshot.Snapshot) string { return s.Dir() })
	return nil, admin.Refused("Several snapshots of this node fit %s, so name or import the right one on this node: %s", tag, strings.Join(dirs, ", "))
}

// ofSameStatement reports whether two tags seem to be those that two nodes have chosen for one TRUNCATE or DROP.
func ofSameStatement(a, b string) bool {
	for _, prefix := range []string{"truncated-", "dropped-"} {
		first, ok := timeInTag(a, prefix)
		if second, both := timeInTag(b, prefix); ok && both {
			return first.Sub(second).Abs() <= sameStatement
		}
	}
	return false
}

// timeInTag returns the time in the tag of an automatic snapshot. It reports false unless the tag has the given prefix.
func timeInTag(tag, prefix string) (time.Time, bool) {
	rest, ok := strings.CutPrefix(tag, prefix)
	digits, _, _ := strings.Cut(rest, "-")
	ms, err := strconv.ParseInt(digits, 10, 64)
	return time.UnixMilli(ms), ok && err == nil
}
