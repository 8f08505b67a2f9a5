package atrest

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/disks"
)

// count says how many files each key has.
type count struct {
	at   time.Time
	keys *crypt.Keyring
	uses []admin.KeyUse
	mixture
}

// maxFolders limits how many folders of copies are named for each key.
const maxFolders = 3

// count reads the header of every file. It returns the files that it has counted even after an error.
func (s *Service) count(ctx context.Context, keys *crypt.Keyring) (*count, error) {
	c := &count{at: time.Now(), keys: keys, uses: []admin.KeyUse{}}
	err := s.opts.Disk.Survey(ctx, keys, s.Folders(), func(f crypt.Found) {
		if f.Bytes == 0 {
			c.incomplete = c.incomplete || s.isWorkedWith(f)
			return
		}
		i := slices.IndexFunc(c.uses, func(u admin.KeyUse) bool { return u.Key == f.Key && u.Stale == f.Stale })
		if i < 0 {
			i, c.uses = len(c.uses), append(c.uses, admin.KeyUse{Key: f.Key, Stale: f.Stale})
		}
		u := &c.uses[i]
		u.Files, u.Bytes = u.Files+1, u.Bytes+f.Bytes
		if strings.HasPrefix(f.Name, s.permit()) {
			return
		}
		if s.isWorkedWith(f) {
			c.add(f)
			return
		}
		if u.Copies++; len(u.Folders) < maxFolders && !slices.Contains(u.Folders, path.Dir(f.Name)) {
			u.Folders = append(u.Folders, path.Dir(f.Name))
		}
	})
	slices.SortFunc(c.uses, func(a, b admin.KeyUse) int { return cmp.Compare(a.Key, b.Key) })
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

func (c *count) summary() admin.Encryption {
	e := admin.Encryption{Key: c.keys.KeyName()}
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
func (s *Service) Status(ctx context.Context) (admin.EncryptionStatus, error) {
	if s.opts.Disk == nil {
		return admin.EncryptionStatus{Keys: []admin.KeyUse{}}, nil
	}
	s.reloading.Lock()
	defer s.reloading.Unlock()
	c, err := s.count(ctx, s.opts.Disk.Keys())
	if err != nil {
		return admin.EncryptionStatus{}, err
	}
	s.last.Store(c)
	return admin.EncryptionStatus{Key: c.keys.KeyName(), Reencrypting: s.pending(), Keys: c.uses}, nil
}

// recountAfter is the age at which a count that has found stale files is repeated, because compactions remove such files over time.
const recountAfter = 10 * time.Minute

// Summary returns the state for the metrics and the console. It does not wait for the disk, so it uses the last count.
func (s *Service) Summary() admin.Encryption {
	c := s.last.Load()
	if c == nil {
		return admin.Encryption{}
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
