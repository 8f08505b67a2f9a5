package audit

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"math"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/internal/wake"
)

// Env is what a log needs from its node.
type Env struct {
	Log *slog.Logger
	// Host is the node's address for other nodes.
	Host netip.AddrPort
	// Archive runs archive_command for a file.
	Archive func(ctx context.Context, command, path string) error
	// Encryption may be nil, and the files are plain then.
	Encryption Encryption
}

// Encryption encrypts the files of a log, because their records quote users' data.
type Encryption interface {
	// KeyID identifies the key that new files get, and is "" if they are plain. Two keys differ in it even if they have the same name.
	KeyID() string
	// Open opens an empty file, and encrypts what is written to it.
	Open(path string) (File, error)
}

// File is a file of a log that is being written.
type File interface {
	io.WriterAt
	io.Closer
	Sync() error
}

// The name of a log file has two parts: a prefix that shows the kind of log, and the file's creation time.
const (
	auditPrefix = "audit-"
	queryPrefix = "queries-"
	nameTime    = "20060102T150405.000000000"
)

// archiveRetry is the time between two attempts to archive a file.
const archiveRetry = 5 * time.Minute

// files is a writer that spreads a log over a series of files. Write and Close must be called from a single goroutine.
type files struct {
	env                       Env
	o                         Options
	dir, prefix, suffix, head string

	size  int64
	began time.Time
	key   string // the Encryption.KeyID of the current file
	// seen describes the current file as the last write has left it. It is nil if the file could not be examined.
	seen   os.FileInfo
	rolled chan struct{}
	stop   context.CancelFunc
	keeper sync.WaitGroup

	// mu guards the current file and its path. The goroutine that archives old files reads them, while the writer may replace them.
	mu   sync.Mutex
	file File
	path string
}

// start begins writing the log, and returns the queue for its records. It creates the first file right away, so that an unusable folder is
// reported to the caller.
func (f *files) start() (*queue, error) {
	if err := f.create(); err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.Background())
	f.rolled, f.stop = make(chan struct{}, 1), stop
	f.keeper.Go(func() { f.keep(ctx) })
	return newQueue(f, f.o, f.env.Log.With(slog.String("folder", f.dir))), nil
}

func (f *files) create() error {
	if err := os.MkdirAll(f.dir, 0o750); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.began, f.size = time.Now(), 0
	// The file's name contains the time, so with a coarse clock the name may already exist. In that case, try the next nanosecond.
	for at := f.began.UTC(); ; at = at.Add(1) {
		f.path = filepath.Join(f.dir, f.prefix+at.Format(nameTime)+f.suffix)
		if err := f.createLocked(); !errors.Is(err, os.ErrExist) {
			f.seen, _ = os.Stat(f.path)
			return err
		}
	}
}

// createLocked creates the file f.path, and makes it the current file.
func (f *files) createLocked() error {
	created, err := os.OpenFile(f.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	if f.key = f.keyID(); f.key == "" {
		f.file = created
		return nil
	}
	_ = created.Close() // it is empty
	encrypted, err := f.env.Encryption.Open(f.path)
	if err == nil {
		f.file = encrypted
	}
	return err
}

func (f *files) keyID() string {
	if f.env.Encryption == nil {
		return ""
	}
	return f.env.Encryption.KeyID()
}

// isTaken reports whether another program has removed, renamed or truncated the current file, as cleanup jobs and logrotate do.
func (f *files) isTaken() bool {
	if f.file == nil || f.seen == nil {
		return false
	}
	now, err := os.Stat(f.path)
	return errors.Is(err, os.ErrNotExist) || err == nil && (!os.SameFile(now, f.seen) || now.Size() < f.seen.Size())
}

// Write appends whole records to the log. If the current file is due to roll or is taken, or the key has changed, Write closes it first, even
// if there is nothing to append. After an error the next records go to a new file, so that no record follows a partial one.
func (f *files) Write(records []byte) (int, error) {
	cycle := cycles[f.o["roll_cycle"]]
	taken := len(records) > 0 && f.isTaken()
	if taken {
		f.env.Log.Warn("Another program has removed or changed the current log file, so a new one begins", slog.String("file", f.path))
	}
	if taken || f.size > f.o.number("max_log_size")/8 || !time.Now().Truncate(cycle).Equal(f.began.Truncate(cycle)) || f.key != f.keyID() {
		if err := f.finish(); err != nil {
			f.env.Log.Error("A log file may be incomplete", slog.Any("reason", err))
		}
	}
	if len(records) == 0 {
		return 0, nil
	}
	if f.file == nil {
		if err := f.create(); err != nil {
			return 0, err
		}
	}
	data := records
	if f.size == 0 {
		data = append([]byte(f.head), records...)
	}
	n, err := f.file.WriteAt(data, f.size)
	if f.size += int64(n); err != nil {
		return 0, errors.Join(err, f.finish())
	}
	if now, err := os.Stat(f.path); err == nil && os.SameFile(now, f.seen) {
		f.seen = now
	}
	return len(records), nil
}

// finish closes the current file, and removes it if it is empty.
func (f *files) finish() error {
	if f.file == nil {
		return nil
	}
	err := errors.Join(f.file.Sync(), f.file.Close())
	if f.size == 0 {
		err = os.RemoveAll(f.path) // unlike Remove, it accepts that the file is gone
	}
	f.mu.Lock()
	f.file = nil
	f.mu.Unlock()
	wake.Up(f.rolled)
	return err
}

// Close stops a running archive_command and closes the current file. Files that are not archived yet are archived after the next start.
func (f *files) Close() error {
	f.stop()
	f.keeper.Wait()
	return f.finish()
}

// list returns the files of a log, oldest first.
func list(dir, prefix string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		stamp, ok := strings.CutPrefix(strings.TrimSuffix(e.Name(), filepath.Ext(e.Name())), prefix)
		if _, err := time.Parse(nameTime, stamp); ok && err == nil {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths, err
}

// This method does the housekeeping of the log: it archives or removes finished files, until ctx ends.
func (f *files) keep(ctx context.Context) {
	attempts := map[string]int64{}
	for {
		f.mu.Lock()
		paths, err := list(f.dir, f.prefix)
		paths = slices.DeleteFunc(paths, func(p string) bool { return f.file != nil && p == f.path })
		f.mu.Unlock()
		if strings.TrimSpace(f.o["archive_command"]) == "" {
			err = errors.Join(err, f.prune(paths))
		} else {
			err = errors.Join(err, f.archive(ctx, paths, attempts))
		}
		if err != nil && ctx.Err() == nil {
			f.env.Log.Error("Old log files could not be archived or removed", slog.Any("reason", err))
		}
		select {
		case <-ctx.Done():
			return
		case <-f.rolled:
		case <-time.After(archiveRetry):
		}
	}
}

// prune removes the oldest finished log files, so that the remaining files and the current one fit into max_log_size. It never removes the
// newest finished file.
func (f *files) prune(paths []string) (err error) {
	room := f.o.number("max_log_size") / 8 * 7
	for i, p := range slices.Backward(paths) {
		if info, gone := os.Stat(p); gone == nil {
			if room -= info.Size(); room < 0 && i < len(paths)-1 {
				err = errors.Join(err, os.Remove(p))
			}
		}
	}
	return err
}

// archive runs archive_command for each file that has neither been archived nor failed too often. The command itself must remove the file.
func (f *files) archive(ctx context.Context, paths []string, attempts map[string]int64) (err error) {
	maps.DeleteFunc(attempts, func(p string, _ int64) bool { _, found := slices.BinarySearch(paths, p); return !found })
	for _, p := range paths {
		if attempts[p] > f.o.number("max_archive_retries") {
			continue
		}
		attempts[p]++
		if failed := f.env.Archive(ctx, f.o["archive_command"], p); failed != nil {
			err = failed
		} else {
			attempts[p] = math.MaxInt64
		}
	}
	return err
}
