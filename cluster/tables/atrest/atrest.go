// Package atrest manages a node's encryption at rest: it checks the keys before the start, changes them while the node runs, rewrites
// the files that have another key, and counts the files of each key. Package storage/crypt does the encrypting.
package atrest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// MarkName is the name of an empty file in the data folder. It exists from the beginning of nodetool reencrypt until its success, so that
// the next start goes on with it.
var MarkName = smallfile.ReencryptMark

// Options tell a Service about its node.
type Options struct {
	// Disk is nil for a node that keeps its data in memory.
	Disk *crypt.FS
	// DataDirs are the data directories, and the first of them is the data folder. WorkDirs are the folders of the commit log, the hints,
	// the captured changes and the saved caches, spelt as the node spells them.
	DataDirs, WorkDirs []string
	// Away returns the data directories whose disks have failed or are not mounted. Their files may come back, and need their keys then.
	Away func() []string
	// IsLeftover reports whether a folder of this name belongs to none of the node's tables. It returns false while the node starts.
	IsLeftover func(tableFolder string) bool
	// StepUp durably raises the format of the node's folders, so that older versions refuse them.
	StepUp func() error
	// RewriteSSTables rewrites the live SSTables that have another key than new files.
	RewriteSSTables func(context.Context) error
	// Go runs a task in the background. The task's context ends when the node is drained or closes.
	Go  func(func(context.Context))
	Log *slog.Logger
}

// Service is the encryption at rest of one node. It is safe for concurrent use.
type Service struct {
	opts Options
	// reloading is held while the keys are checked and replaced.
	reloading sync.Mutex
	// turn is a semaphore of capacity 1 that is held while files are rewritten.
	turn chan struct{}
	// last is the latest count of the files. It is nil until they have been counted.
	last       atomic.Pointer[count]
	recounting atomic.Bool
}

// New returns a Service. It touches no file.
func New(o Options) *Service { return &Service{opts: o, turn: make(chan struct{}, 1)} }

// Encrypts reports whether new files are encrypted.
func (s *Service) Encrypts() bool { return s.opts.Disk.Keys().KeyName() != "" }

// Folders returns the folders that contain all of the node's files. None of them lies in another.
func (s *Service) Folders() []string {
	var roots []string
	for _, dir := range slices.Concat(s.opts.DataDirs, s.opts.WorkDirs) {
		if !slices.ContainsFunc(roots, func(root string) bool { return vfs.Contains(s.opts.Disk, root, dir) }) {
			roots = append(roots, dir)
		}
	}
	return roots
}

// Check returns an error if a file in the node's folders needs a key that the node lacks, or is plain where it must not be. It changes
// nothing. The node must call it before it reads its files, because it deletes or sets aside some files that it cannot read.
func (s *Service) Check(ctx context.Context) error {
	c, err := s.count(ctx, s.opts.Disk.Keys())
	// A disk that fails is no reason to refuse here, because the node has its own rules for that.
	if crypt.IsKeyError(err) || ctx.Err() != nil {
		return Refusal(err)
	}
	if err := s.screen(&c.mixture); err != nil {
		return err
	}
	if c.incomplete = c.incomplete || err != nil; len(c.plain) > 0 && s.Encrypts() {
		s.opts.Log.Warn("Some files are not encrypted yet: nodetool encryptionstatus shows them, and nodetool reencrypt encrypts them",
			slog.Int("files", len(c.plain)))
	}
	s.last.Store(c)
	return nil
}

// Rehearse returns the error that Check would return if the running node were started now with the given keys. It changes nothing.
func (s *Service) Rehearse(ctx context.Context, keys *crypt.Keyring) error {
	present := s.opts.Disk.Keys()
	if present == nil && keys == nil {
		return nil
	}
	if err := keys.Follows(present); err != nil {
		return err
	}
	c, err := s.count(ctx, keys)
	if crypt.IsKeyError(err) || ctx.Err() != nil {
		return err
	}
	_, err = s.judgePlain(&c.mixture, keys)
	return err
}

// Refusal adds advice to an error that says that a key is missing. It returns other errors as they are.
func Refusal(err error) error {
	if missing, ok := errors.AsType[*crypt.KeyError](err); ok {
		return fmt.Errorf("%w. The setting encryption_at_rest must have that key. Nothing was changed", missing)
	}
	return err
}

var errInMemory = operations.Unsupported("this node keeps its data in memory, and has no files to encrypt")

// Reload replaces the keys, which may be nil. It refuses keys that do not open all files, and then changes nothing. If "lost" is true, it
// opens such files with the data keys in memory instead. The node then cannot start again before Reencrypt has finished.
func (s *Service) Reload(ctx context.Context, keys *crypt.Keyring, lost bool) error {
	if s.opts.Disk == nil {
		return errInMemory
	}
	s.reloading.Lock()
	defer s.reloading.Unlock()
	if err := s.admit(keys, lost); err != nil {
		return err
	}
	c, err := s.count(ctx, keys)
	if missing, ok := errors.AsType[*crypt.KeyError](err); ok {
		return operations.Refused("%v%s", Refusal(err), s.lostKeyAdvice(missing))
	}
	if err == nil && keys.KeyName() != "" {
		err = s.opts.StepUp()
	}
	// The node may be writing files at this moment that the count has missed. So any change between plain and encrypted needs the permit.
	if encrypts := keys.KeyName() != ""; err == nil && encrypts != s.Encrypts() {
		err = s.writePermit(keys)
	}
	if err != nil {
		return err
	}
	s.opts.Disk.SetKeys(keys)
	s.last.Store(c)
	if s.Encrypts() {
		s.opts.Log.Info("New files are encrypted", slog.String("key", keys.KeyName()))
	} else {
		s.opts.Log.Info("New files are plain")
	}
	return nil
}

// admit refuses keys that may not open the files which no count can find.
func (s *Service) admit(keys *crypt.Keyring, lost bool) error {
	present := s.opts.Disk.Keys()
	if lost {
		if keys.KeyName() == "" {
			return operations.Refused("the files of a lost key need a new key in the first place of encryption_at_rest. Nothing was changed")
		}
		keys.Inherit(present)
		return nil
	}
	// This node may be writing a file with its present key at this very moment.
	if missing, ok := errors.AsType[*crypt.KeyError](keys.Follows(present)); ok {
		return operations.Refused("%v. That key must stay in encryption_at_rest for now. Put the next key or the word plain before it, "+
			"and run nodetool reencrypt. Nothing was changed%s", missing, s.lostKeyAdvice(missing))
	}
	if away := s.opts.Away(); len(away) > 0 {
		if key := keys.Dropped(present); key != "" {
			return operations.Refused("%s Keep the key %s until then. Nothing was changed", operations.AwayWarning(away[0]), key)
		}
	}
	return nil
}

func (s *Service) mark() string { return path.Join(s.opts.DataDirs[0], MarkName) }

// pending reports whether nodetool reencrypt has begun and is not finished.
func (s *Service) pending() bool {
	_, err := s.opts.Disk.Stat(s.mark())
	return err == nil
}

// Resume goes on in the background with a Reencrypt that the node's last run has not finished.
func (s *Service) Resume() {
	if s.opts.Disk == nil || !s.pending() {
		return
	}
	s.opts.Go(func(ctx context.Context) {
		if err := s.reencrypt(ctx); err != nil && ctx.Err() == nil {
			s.opts.Log.Error("Not all files were rewritten with the present key: run nodetool reencrypt again", slog.Any("reason", err))
		}
	})
}

// Reencrypt gives the key of new files to all files that the node works with. It leaves snapshots and other copies alone, unless
// their key is lost.
func (s *Service) Reencrypt(ctx context.Context) error {
	if s.opts.Disk == nil {
		return errInMemory
	}
	// The work runs as a task of the node, so that the node does not close under it.
	done := make(chan error, 1)
	s.opts.Go(func(life context.Context) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(life, cancel)()
		if err := life.Err(); err != nil {
			done <- err
			return
		}
		done <- s.reencrypt(ctx)
	})
	return <-done
}

func (s *Service) reencrypt(ctx context.Context) error {
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	disk, home := s.opts.Disk, s.opts.DataDirs[0]
	if err := errors.Join(vfs.WriteFile(disk, s.mark(), nil), disk.SyncDir(home)); err != nil {
		return err
	}
	// The keys may be reloaded meanwhile. Files that were rewritten before that must then be rewritten again.
	for again := true; again; {
		keys := disk.Keys()
		// The SSTables come first, because their flush releases most of the commit log.
		err := s.opts.RewriteSSTables(ctx)
		for _, dir := range append([]string{home}, s.opts.WorkDirs...) {
			if ctx.Err() == nil {
				err = errors.Join(err, disk.RewriteFolder(dir))
			}
		}
		if err = errors.Join(err, context.Cause(ctx)); err != nil {
			return err
		}
		if again, err = s.finish(ctx, keys); err != nil {
			return err
		}
	}
	if err := disk.Remove(s.mark()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	s.opts.Log.Info("All files that the node works with have the present key")
	_, err := s.Status(ctx)
	return errors.Join(err, disk.SyncDir(home))
}

// finish saves the copies of a lost key and settles the permit, after all other files have been rewritten with the given keys. It does
// nothing, and reports "again", if the keys have been reloaded since.
func (s *Service) finish(ctx context.Context, keys *crypt.Keyring) (again bool, err error) {
	s.reloading.Lock()
	defer s.reloading.Unlock()
	if keys != s.opts.Disk.Keys() {
		return true, nil
	}
	c, err := s.count(ctx, keys)
	if err == nil {
		err = s.opts.Disk.Rewrap(c.lost.copiesAlone())
	}
	if err != nil {
		return false, err
	}
	return false, s.settle(&c.mixture, keys)
}
