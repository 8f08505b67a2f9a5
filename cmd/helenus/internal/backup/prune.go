package backup

import (
	"context"
	"slices"
)

// Prune keeps the newest complete backups of the cluster of last, which is complete and counts among
// them. It removes the older ones, and the incomplete ones that began before last. Like Remove it must not run beside a backup.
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
