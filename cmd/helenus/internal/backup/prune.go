package backup

import (
	"context"
	"slices"
)

// Prune deletes old backups after the successful backup "last". It considers only earlier backups of the same cluster. The parameter
// "keep" is the number of complete backups to retain, including "last". Prune deletes the older complete backups, and all earlier
// incomplete backups. Like Remove, Prune must not run while a backup is running.
func Prune(ctx context.Context, s Store, last *Manifest, keep int, report *Report) error {
	all, err := List(ctx, s)
	if err != nil {
		return err
	}
	for _, m := range slices.Backward(all) {
		if m.Name == last.Name || m.ClusterID != last.ClusterID || !last.Created.After(m.Created) {
			continue
		}
		if m.Complete {
			if keep--; keep > 0 {
				continue
			}
		}
		if _, err := Remove(ctx, s, m.Name); err != nil {
			return err
		}
		report.printf("Backup %s is removed", m.Name)
	}
	return nil
}
