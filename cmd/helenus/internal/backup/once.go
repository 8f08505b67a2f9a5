package backup

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
)

// restoresFolder is the folder of the store in which RestoreOnce records each cluster that it has restored. A record is named by the
// cluster's id.
const restoresFolder = "restores"

// restoreRecord records from which backup a cluster was restored.
type restoreRecord struct {
	Backup string      `json:"backup"`
	From   schema.UUID `json:"from_cluster_id"`
	Done   bool        `json:"done"`
}

func restoreKey(cluster schema.UUID) string {
	return path.Join(restoresFolder, cluster.String()+".json")
}

// recordOf reads the record of how a cluster was restored. It returns the zero value if the store has no such record.
func recordOf(ctx context.Context, s Store, cluster schema.UUID) (r restoreRecord, err error) {
	if err = getJSON(ctx, s, restoreKey(cluster), &r); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return r, err
}

// RestoreOnce restores a backup as Restore does, but is safe in a job that a platform such as Kubernetes runs repeatedly. It returns nil
// and changes nothing if the cluster was restored from this store before, or has itself written backups there. The name "" means the
// newest backup. An interrupted restore continues with the backup that it began with.
func RestoreOnce(ctx context.Context, c *Cluster, s Store, name string, o RestoreOptions) (*Manifest, error) {
	id := c.layout().ClusterID
	record, err := recordOf(ctx, s, id)
	if err != nil || record.Done {
		return nil, err
	}
	if record.Backup == "" {
		// The error is ignored, because Find reports a damaged backup below if it is the one to restore.
		all, _ := List(ctx, s)
		if slices.ContainsFunc(all, func(m *Manifest) bool { return m.ClusterID == id }) {
			return nil, nil
		}
	} else if name == "" {
		name = record.Backup
	}
	m, err := Find(ctx, s, name)
	if err != nil {
		return nil, err
	}
	record = restoreRecord{Backup: m.Name, From: m.ClusterID}
	unwritable := putJSON(ctx, s, restoreKey(id), record)
	if unwritable != nil {
		o.Report.printf("Warning: the store takes no record of this restore, so the same command would restore again: %v", unwritable)
	}
	if err := Restore(ctx, c, s, m, o); err != nil || unwritable != nil {
		return m, err
	}
	record.Done = true
	return m, putJSON(ctx, s, restoreKey(id), record)
}

// isOneHistory reports whether the given backups, which must be sorted oldest first, form a single line of descent. If they do, the last
// backup is the newest state of the data.
//
// Each backup must come either from the same cluster as the previous backup, or from a new cluster. A new cluster must have been restored
// from one of the clusters that made the earlier backups. If a cluster still makes backups after its restored copy has begun to make them,
// there are two histories.
func isOneHistory(ctx context.Context, s Store, all []*Manifest) (bool, error) {
	var seen []schema.UUID
	for _, m := range all {
		if len(seen) > 0 && m.ClusterID == seen[len(seen)-1] {
			continue
		}
		if len(seen) > 0 {
			record, err := recordOf(ctx, s, m.ClusterID)
			if err != nil || slices.Contains(seen, m.ClusterID) || !slices.Contains(seen, record.From) {
				return false, err
			}
		}
		seen = append(seen, m.ClusterID)
	}
	return true, nil
}
