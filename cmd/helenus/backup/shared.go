package backup

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/backup/objectstore"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// In a shared backup, each node has a process that copies its SSTables, so that no machine carries all bytes. The processes meet only in
// the store. One of them leads: it makes an ordinary backup, but first waits for the files of the others. So a missing process only delays
// the backup.

// Leads reports whether the node at the first address is the first member of the ring that takes part.
func (c *Cluster) Leads() bool {
	i := slices.IndexFunc(c.members, func(x operations.LayoutNode) bool { return c.node(x.Host) != nil })
	return i < 0 || c.members[i].Host == c.layout().Host
}

// shares divides the SSTables of a backup into those that this process copies, and those that it leaves to others.
func (m *Manifest) shares(c *Cluster, o *Options) (own, others []*SSTable) {
	for i := range m.SSTables {
		if x := &m.SSTables[i]; !o.Shared || x.Host == c.layout().Host {
			own = append(own, x)
		} else {
			others = append(others, x)
		}
	}
	return own, others
}

func storePauses() backoff.Pause {
	return backoff.Pause{First: 100 * time.Millisecond, Most: 30 * time.Second}
}

// Contribute waits until the leading process has begun a backup, and copies the SSTables of one node.
func Contribute(ctx context.Context, c *Cluster, s Store, o Options) error {
	m, err := load(ctx, s, o.Name)
	for begun, pauses := time.Now(), storePauses(); errors.Is(err, errNoBackup); m, err = load(ctx, s, o.Name) {
		if time.Since(begun) > o.SharedWait {
			return fmt.Errorf("nobody has begun backup %s within %v: run the same command for every node, with the same store", o.Name, o.SharedWait)
		}
		if err := backoff.Sleep(ctx, pauses.Next()); err != nil {
			return err
		}
	}
	switch {
	case err != nil:
		return err
	case m.ClusterID != c.layout().ClusterID:
		return fmt.Errorf("backup %s was begun for another cluster", o.Name)
	case m.Complete:
		o.Report.printf("Backup %s of %s is complete already", o.Name, m.Created.Format(time.RFC3339))
		return nil
	}
	objects, err := listSSTables(ctx, s)
	if err != nil {
		return err
	}
	m.avoidArchived(objects)
	own, _ := m.shares(c, &o)
	o.Report.expect(sliceutil.Sum(own, (*SSTable).size))
	return upload(ctx, c, s, m, own, objects, &o)
}

// awaitShares waits until the store has some SSTables, or none has arrived for too long. It returns the objects of the store.
func awaitShares(ctx context.Context, s Store, missing []*SSTable, o *Options) (map[string]objectstore.Object, error) {
	for progressed, pauses := time.Now(), storePauses(); ; {
		objects, err := listSSTables(ctx, s)
		left := sliceutil.Filter(missing, func(x *SSTable) bool {
			_, done := objects[strings.ToLower(path.Join(x.folder(), sumsFile))]
			return !done
		})
		switch {
		case err != nil || len(left) == 0:
			return objects, err
		case len(left) < len(missing):
			missing, progressed = left, time.Now()
		case time.Since(progressed) > o.SharedWait:
			hosts := sortedSet(sliceutil.Map(left, func(x *SSTable) string { return x.Host.String() }))
			o.Report.printf("Warning: this process copies the rest, because nothing has come for %v from the nodes %s", o.SharedWait, strings.Join(hosts, ", "))
			return objects, nil
		}
		if err := backoff.Sleep(ctx, pauses.Next()); err != nil {
			return nil, err
		}
	}
}
