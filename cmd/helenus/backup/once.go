package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cmd/helenus/backup/objectstore"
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

// restoreKeys returns the name of a cluster's record, and the name of the finished record in a store that lets no object be replaced.
func restoreKeys(cluster string) []string {
	return []string{path.Join(restoresFolder, cluster+".json"), path.Join(restoresFolder, cluster+".done.json")}
}

// recordPlaces returns where the records lie. Records are written in plain, so that they outlast a change of the key.
// Version 0.1.0 has encrypted them.
func recordPlaces(s Store) []Store {
	if whole, key := wholeStore(s); key != "" {
		return []Store{whole, s}
	}
	return []Store{s}
}

// recordOf reads the record of how a cluster was restored. It returns the zero value if the store has no such record.
func recordOf(ctx context.Context, s Store, cluster string) (r restoreRecord, err error) {
	for _, place := range recordPlaces(s) {
		for _, key := range restoreKeys(cluster) {
			if err := getJSON(ctx, place, key, &r); r.Done || err != nil && !errors.Is(err, fs.ErrNotExist) {
				return r, err
			}
		}
		if r.Backup != "" {
			break
		}
	}
	return r, nil
}

func (r restoreRecord) write(ctx context.Context, s Store, cluster string) error {
	keys := restoreKeys(cluster)
	whole, _ := wholeStore(s)
	err := putJSON(ctx, whole, keys[0], r)
	if r.Done && errors.Is(err, objectstore.ErrRefused) {
		err = putJSON(ctx, whole, keys[1], r)
	}
	return err
}

// isKnown reports whether a cluster without a readable record has written backups into the store with any key, or was restored by version
// 0.1.0 with another key.
func isKnown(ctx context.Context, s Store, cluster string, report *Report) (bool, error) {
	// The error is ignored, because Find reports a damaged backup if it is the one to restore.
	own, _ := List(ctx, s)
	if slices.ContainsFunc(own, func(m *Manifest) bool { return m.ClusterID.String() == cluster }) {
		return true, nil
	}
	others, err := Others(ctx, s)
	if err != nil || slices.ContainsFunc(others, func(e Entry) bool { return e.ClusterID == cluster }) {
		return err == nil, err
	}
	whole, _ := wholeStore(s)
	keys, err := keysOf(ctx, whole)
	for _, key := range keys {
		records, err := whole.List(ctx, path.Join(encryptedFolder, key, restoresFolder))
		if err != nil {
			return false, err
		}
		if _, found := records[path.Join(encryptedFolder, key, restoreKeys(cluster)[0]+ageSuffix)]; found {
			report.printf("Warning: this cluster was restored with the key %s. Only that key shows whether the restore was finished", key)
			return true, nil
		}
	}
	return false, err
}

// descends reports whether a cluster is the given ancestor, or was restored from it by one or more calls of RestoreOnce.
func descends(ctx context.Context, s Store, cluster, ancestor string) (bool, error) {
	for seen := map[string]bool{}; cluster != ancestor; {
		record, err := recordOf(ctx, s, cluster)
		if err != nil || record.Backup == "" || seen[cluster] {
			return false, err
		}
		seen[cluster], cluster = true, record.From.String()
	}
	return true, nil
}

// RestoreOnce restores a backup as Restore does, but is safe in a job that a platform such as Kubernetes runs repeatedly. It returns nil
// and changes nothing if the cluster was restored from this store before, or has itself written backups there. The name "" means the
// newest backup. An interrupted restore continues with the backup that it began with.
func RestoreOnce(ctx context.Context, c *Cluster, s Store, name string, o RestoreOptions) (*Manifest, error) {
	id := c.layout().ClusterID.String()
	record, err := recordOf(ctx, s, id)
	if err != nil || record.Done {
		return nil, err
	}
	if record.Backup == "" {
		if known, err := isKnown(ctx, s, id, o.Report); known || err != nil {
			return nil, err
		}
	} else if name == "" {
		name = record.Backup
	}
	m, err := Choose(ctx, s, name)
	if err != nil {
		return nil, err
	}
	// A refused backup must leave no record, because the next run would choose it again.
	if err := checkWhole(m.lacks(o.chosen(m.Keyspaces)), o.Partial); err != nil {
		return nil, fmt.Errorf("%w\nNothing was changed", err)
	}
	// This cluster has never had the roles of the store's backups, so it has dropped none of them.
	o.Roles = true
	record = restoreRecord{Backup: m.Name, From: m.ClusterID}
	unwritable := record.write(ctx, s, id)
	if unwritable != nil {
		o.Report.printf("Warning: the store takes no record of this restore, so the same command would restore again: %v", unwritable)
	}
	if err := Restore(ctx, c, s, m, o); err != nil || unwritable != nil {
		return m, err
	}
	record.Done = true
	return m, record.write(ctx, s, id)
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
			record, err := recordOf(ctx, s, m.ClusterID.String())
			if err != nil || slices.Contains(seen, m.ClusterID) || !slices.Contains(seen, record.From) {
				return false, err
			}
		}
		seen = append(seen, m.ClusterID)
	}
	return true, nil
}
