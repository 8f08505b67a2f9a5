package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cmd/helenus/backup/objectstore"
)

// List returns the backups of a store, oldest first. If some cannot be read, it returns the others and an error.
func List(ctx context.Context, s Store) ([]*Manifest, error) {
	objects, err := s.List(ctx, backupsFolder)
	if err != nil {
		return nil, err
	}
	var all []*Manifest
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(backupsIn(objects, ""))) {
		if m, err := load(ctx, s, name); err != nil {
			errs = append(errs, err)
		} else {
			all = append(all, m)
		}
	}
	slices.SortStableFunc(all, func(a, b *Manifest) int { return a.Created.Compare(b.Created) })
	return all, errors.Join(errs...)
}

// backupsIn returns the names of the backups in a listing, and whether each is complete. The names of all objects end in the given suffix.
func backupsIn(objects map[string]objectstore.Object, suffix string) map[string]bool {
	complete := map[string]bool{}
	for key := range objects {
		if name, file := path.Base(path.Dir(key)), path.Base(key); file == manifestFile+suffix || file == startedFile+suffix {
			complete[name] = complete[name] || file == manifestFile+suffix
		}
	}
	return complete
}

// Find returns the complete backup with the given name. If the name is "", it returns the newest complete backup.
func Find(ctx context.Context, s Store, name string) (*Manifest, error) {
	if name != "" {
		m, err := load(ctx, s, name)
		if err == nil && !m.Complete {
			err = fmt.Errorf("backup %s is not complete: continue it with helenus backup --name %s", name, name)
		}
		return m, err
	}
	all, err := List(ctx, s)
	if errors.Is(err, objectstore.ErrArchived) {
		return nil, fmt.Errorf("%w\nChoose a backup with --name", err)
	} else if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(m *Manifest) bool { return !m.Complete })
	if len(all) == 0 {
		return nil, fmt.Errorf("%w that is complete", errNoBackup)
	}
	if one, err := isOneHistory(ctx, s, all); !one {
		return nil, cmp.Or(err, errors.New("the store has backups of several clusters: choose one with --name"))
	}
	newest := all[len(all)-1]
	if len(all) > 1 && time.Until(newest.Created) > time.Hour {
		return nil, fmt.Errorf("backup %s is dated in the future, so a clock was or is wrong: choose a backup with --name", newest.Name)
	}
	return newest, nil
}

// Verify reads every byte of a backup. Its error names each SSTable that is missing or damaged.
func Verify(ctx context.Context, s Store, m *Manifest, jobs int) error {
	if err := m.account(); err != nil {
		return err
	}
	errs := make([]error, len(m.SSTables))
	if err := parallel(ctx, jobs, len(errs), func(ctx context.Context, i int) error {
		errs[i] = m.SSTables[i].verify(ctx, s)
		return nil
	}); err != nil {
		return err
	}
	return errors.Join(errs...)
}

func (s *SSTable) verify(ctx context.Context, from Store) error {
	for c := range s.Sizes {
		if err := s.fetch(ctx, from, c, io.Discard); err != nil {
			return err
		}
	}
	return nil
}

// fetch copies a component from the store and compares its checksum.
func (s *SSTable) fetch(ctx context.Context, from Store, component string, to io.Writer) error {
	r, err := from.Get(ctx, s.key(component))
	if err != nil {
		return err
	}
	defer r.Close()
	defer context.AfterFunc(ctx, func() { r.Close() })()
	h := sha256.New()
	if _, err := io.Copy(io.MultiWriter(h, to), io.LimitReader(r, s.Sizes[component]+1)); err != nil {
		return fmt.Errorf("%s: %w", s.key(component), err)
	}
	if hex.EncodeToString(h.Sum(nil)) != s.Sums[component] {
		return fmt.Errorf("%s %w: its checksum is wrong", s.key(component), errDamaged)
	}
	return nil
}

// Remove deletes a backup and all SSTables that no other backup needs, and returns the number of bytes freed. No backup into the same
// store may begin while Remove runs.
func Remove(ctx context.Context, s Store, name string) (freed int64, err error) {
	if _, err := load(ctx, s, name); err != nil && !errors.Is(err, errDamaged) {
		return 0, err
	}
	for _, file := range []string{startedFile, manifestFile, schemaFile} {
		if err := s.Delete(ctx, path.Join(backupsFolder, name, file)); err != nil {
			return 0, err
		}
	}
	if e, ok := s.(*Encrypted); ok {
		if err := e.withdraw(ctx, name); err != nil {
			return 0, err
		}
	}
	// List the SSTable files before the manifests. A running backup writes its manifest before any of its files, so the manifest of every
	// listed file is found below.
	objects, err := s.List(ctx, sstablesFolder)
	if err != nil {
		return 0, err
	}
	others, err := List(ctx, s)
	if err != nil {
		return 0, fmt.Errorf("backup %s is removed, but its SSTables stay, because another backup may need them: %w", name, err)
	}
	needed := map[string]bool{}
	for _, m := range others {
		for i := range m.SSTables {
			needed[strings.ToLower(m.SSTables[i].folder())] = true // the store may ignore case
		}
	}
	for key, object := range objects {
		if ours, _ := path.Match(sstablesFolder+"/*/*-*/*-*-*-*-*/*-*/*", key); !ours || needed[strings.ToLower(path.Dir(key))] {
			continue
		}
		if err := s.Delete(ctx, key); err != nil {
			return freed, err
		}
		freed += object.Size
	}
	return freed, nil
}

// This function calls f for each i from 0 to n-1. The parameter "jobs" limits how many calls run at a time. No further calls start after
// an error.
func parallel(ctx context.Context, jobs, n int, f func(ctx context.Context, i int) error) error {
	g, inner := errgroup.WithContext(ctx)
	g.SetLimit(max(jobs, 1))
	for i := 0; i < n && inner.Err() == nil; i++ {
		g.Go(func() error { return f(inner, i) })
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}
