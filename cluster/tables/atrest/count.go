package atrest

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/disks"
	"github.com/helenusdb/helenus/storage/folder"
)

// count says how many files each key has.
type count struct {
	at   time.Time
	keys *crypt.Keyring
	uses []operations.KeyUse
	// away lists the data directories whose files could not be counted.
	away []string
	lost lostFiles
	mixture
}

// maxPlaces limits how many places of copies are named for each key.
const maxPlaces = 500

// count reads the header of every file. It returns the files that it has counted even after an error.
func (s *Service) count(ctx context.Context, keys *crypt.Keyring) (*count, error) {
	c := &count{at: time.Now(), keys: keys, uses: []operations.KeyUse{}, away: s.opts.Away()}
	c.incomplete = len(c.away) > 0
	err := s.opts.Disk.Survey(ctx, keys, s.Folders(), func(f crypt.Found) {
		if f.Bytes == 0 {
			c.incomplete = c.incomplete || s.isWorkedWith(f)
			return
		}
		i := slices.IndexFunc(c.uses, func(u operations.KeyUse) bool { return u.Key == f.Key && u.Stale == f.Stale })
		if i < 0 {
			i, c.uses = len(c.uses), append(c.uses, operations.KeyUse{Key: f.Key, Stale: f.Stale})
		}
		u := &c.uses[i]
		u.Files, u.Bytes, u.Lost = u.Files+1, u.Bytes+f.Bytes, u.Lost || f.Lost
		if strings.HasPrefix(f.Name, s.permit()) {
			return
		}
		if s.isWorkedWith(f) {
			c.add(f)
		}
		place := s.placeOfCopy(f)
		switch {
		case f.Lost && place == "":
			c.lost.working = append(c.lost.working, f)
		case f.Lost:
			c.lost.copies = append(c.lost.copies, f)
		case s.isInUndoWindow(f):
			u.Copies++
			u.Undo++
		case place != "":
			if u.Copies++; len(u.Folders) < maxPlaces && !slices.Contains(u.Folders, place) {
				u.Folders = append(u.Folders, place)
			}
		}
	})
	slices.SortFunc(c.uses, func(a, b operations.KeyUse) int { return cmp.Compare(a.Key, b.Key) })
	return c, err
}

// isWorkedWith reports whether a file lies where the node keeps the files that it works with. Any other file is a copy, such as a snapshot.
func (s *Service) isWorkedWith(f crypt.Found) bool {
	dir := path.Dir(f.Name)
	if f.Role == crypt.Working {
		return dir == s.opts.DataDirs[0] || slices.Contains(s.opts.WorkDirs, dir)
	}
	if f.Role != crypt.SSTable || strings.HasPrefix(path.Base(f.Name), "dropped.") {
		return false
	}
	return slices.ContainsFunc(s.opts.DataDirs, func(data string) bool {
		below, within := disks.Within(data, dir)
		parts := strings.Split(below, "/") // the keyspace, the table, and the index if there is one
		return within && (len(parts) == 2 || len(parts) == 3 && strings.HasPrefix(parts[2], "."))
	})
}

// isInUndoWindow reports whether a file lies in a folder of the undo window. Those are below the commit log's folder and the tables' folders.
func (s *Service) isInUndoWindow(f crypt.Found) bool {
	dir := path.Dir(f.Name)
	if path.Base(dir) != folder.UndoDir || s.isWorkedWith(f) {
		return false
	}
	parent := path.Dir(dir)
	_, _, ofTable := folder.ParseTableDir(path.Base(parent))
	return ofTable || slices.Contains(s.opts.WorkDirs, parent)
}

// placeOfCopy returns what an operator can remove to be rid of a copy, or "" if the file is no copy. That is the copy's folder, unless the
// node has other files in or below that folder. The files of a table that the schema lacks, as after a restore, count as copies.
func (s *Service) placeOfCopy(f crypt.Found) string {
	dir := path.Dir(f.Name)
	inUse := slices.Contains(s.opts.WorkDirs, dir)
	for _, data := range s.opts.DataDirs {
		below, within := disks.Within(data, dir)
		if !within {
			continue
		}
		parts := strings.Split(below, "/") // the keyspace, the table, and so on
		ofTable := len(parts) == 2 || len(parts) == 3 && strings.HasPrefix(parts[2], ".")
		if ofTable && !inUse && s.opts.IsLeftover(parts[1]) {
			return dir
		}
		inUse = inUse || ofTable || len(parts) == 1
	}
	switch {
	case s.isWorkedWith(f):
		return ""
	case inUse:
		return f.Name
	}
	return dir
}

func (c *count) summary() operations.Encryption {
	e := operations.Encryption{Key: c.keys.KeyName()}
	for _, u := range c.uses {
		if u.Stale && u.Key == "" {
			e.Plain += u.Files
		} else if u.Stale {
			e.OtherKeys += u.Files
		}
	}
	return e
}

// Status counts the files of each key.
func (s *Service) Status(ctx context.Context) (operations.EncryptionStatus, error) {
	if s.opts.Disk == nil {
		return operations.EncryptionStatus{Keys: []operations.KeyUse{}}, nil
	}
	s.reloading.Lock()
	defer s.reloading.Unlock()
	c, err := s.count(ctx, s.opts.Disk.Keys())
	if err != nil {
		return operations.EncryptionStatus{}, err
	}
	s.last.Store(c)
	return operations.EncryptionStatus{Key: c.keys.KeyName(), Reencrypting: s.pending(), Keys: c.uses, Away: c.away}, nil
}

// recountAfter is the age at which a count that has found stale files is repeated, because compactions remove such files over time.
const recountAfter = 10 * time.Minute

// Summary returns the state for the metrics and the console. It does not wait for the disk, so it uses the last count.
func (s *Service) Summary() operations.Encryption {
	c := s.last.Load()
	if c == nil {
		return operations.Encryption{}
	}
	e := c.summary()
	if e.Plain+e.OtherKeys > 0 && time.Since(c.at) > recountAfter && !s.recounting.Swap(true) {
		s.opts.Go(func(ctx context.Context) {
			defer s.recounting.Store(false)
			_, _ = s.Status(ctx) // after a failure, the next call tries again
		})
	}
	return e
}

// AddMetrics implements report.Metered.
func (s *Service) AddMetrics(m *metrics.Node) {
	encryption := s.Summary()
	m.Own("encryption_enabled", "1 if new files are encrypted.", metrics.One(encryption.Key != ""))
	m.Own("encryption_plain_files", "Files that are still plain although new files are encrypted.", int64(encryption.Plain))
	m.Own("encryption_other_key_files", "Encrypted files that have another key than new files.", int64(encryption.OtherKeys))
}

// AddFacts implements report.Checked.
func (s *Service) AddFacts(ctx context.Context, until time.Time, f *checkup.Facts) error {
	if s.Summary().Plain > 0 { // the operator may just have removed the last plain files, such as a snapshot
		ctx, cancel := context.WithDeadline(ctx, until)
		defer cancel()
		_, _ = s.Status(ctx) // after a failure, the last count is used
	}
	f.Encryption = s.Summary()
	return nil
}

// AddVitals implements report.Vital.
func (s *Service) AddVitals(v *operations.Vitals) { v.Encryption = s.Summary() }
