package node

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/disks"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/reserve"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/stall"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Policy is a value of disk_failure_policy or commit_failure_policy. If the value is none of the constants below, the node keeps running
// after a disk failure. Only the requests that run into the failure then get an error.
type Policy string

// The policies.
const (
	Stop         Policy = "stop"
	StopParanoid Policy = "stop_paranoid"
	Die          Policy = "die"
	BestEffort   Policy = "best_effort"
)

// DiskOptions list the additional data directories, and say how the node reacts to a disk failure.
type DiskOptions struct {
	// More lists the directories that hold SSTables in addition to Options.Dir.
	More                     []string
	DiskPolicy, CommitPolicy Policy
	// If Probe is true, the starting node tests whether the file system of each folder supports the operations that the node needs.
	Probe bool
}

// Halt is a failure after which the node has to stop serving. If Die is set, the process has to exit too.
type Halt struct {
	Err error
	Die bool
}

// dataDisks holds the data directories and their failures.
type dataDisks struct {
	*disks.Set
	opts *Options
	// This is the file system as the caller passed it in. It lacks the wrappers that reserve disk space, detect failures and spread files
	// over several data directories.
	plain   vfs.FS
	reserve *reserve.FS
	stalls  *stall.Watch
	// emptied lists the data directories that the node had used, and has found empty at its start.
	emptied []string
	// This channel is signalled when the node stops using a failed data directory, so that the engine can forget the SSTables in that
	// directory. The capacity of the channel is 1.
	lost chan struct{}
	// This channel receives at most two values: one Halt with Die set to false, and one with Die set to true.
	halts chan Halt
	// This flag records that a Halt with Die set to false was sent.
	stopped atomic.Bool
	// This flag records that a Halt with Die set to true was sent.
	dying atomic.Bool
	// This is the first failure that requires a restart of the node, or nil.
	failure atomic.Pointer[error]
}

// Halts returns a channel that reports serious failures. After such a failure, the caller has to stop the node from serving, or end the
// process.
func (n *Node) Halts() <-chan Halt { return n.disks.halts }

// Healthy returns an error if only a restart can make the node work again.
func (n *Node) Healthy() error {
	if err := n.disks.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// watchDisks wraps o.FS as the options require. The wrappers keep a reserve of disk space, report disk failures, and spread SSTables over
// several data directories.
func watchDisks(o *Options) *dataDisks {
	d := &dataDisks{opts: o, plain: o.FS, lost: make(chan struct{}, 1), halts: make(chan Halt, 2)}
	d.stalls = stall.New(o.Log)
	if d.reserve = reserve.New(o.FS, o.Dir); o.Dir != "" {
		o.FS = d.stalls.Wrap(d.reserve)
		d.reserve.Lend(standingShare)
	}
	policy := o.Disks.DiskPolicy
	if o.Dir != "" && slices.Contains([]Policy{Stop, StopParanoid, Die, BestEffort}, policy) {
		o.FS = &vfs.Watched{FS: o.FS, Failed: d.diskFailed}
	}
	if o.Dir != "" {
		o.FS = vfs.Copying{FS: o.FS}
	}
	if d.Set = disks.New(o.FS, append([]string{o.Dir}, o.Disks.More...)...); len(o.Disks.More) > 0 {
		o.FS = d.Set
	}
	if policy == StopParanoid || policy == Die {
		o.Storage.Damaged = func(err error) { d.halt("disk_failure_policy", policy, err) }
	}
	o.Storage.LogFailed = func(err error) {
		if p := o.Disks.CommitPolicy; p == Stop || p == Die {
			d.halt("commit_failure_policy", p, err)
		} else {
			d.failure.CompareAndSwap(nil, &err)
			o.Log.ErrorContext(event.Begins(event.CommitLog, err), "The commit log has failed: all writes fail until the node is restarted", slog.Any("reason", err))
		}
	}
	return d
}

// close releases the reserve of disk space, and stops watching for stalls.
func (d *dataDisks) close() {
	d.reserve.Close()
	d.stalls.Close()
}

// standingShare returns how much of the reserved disk space the named file may always use. Some files must stay writable so that a full
// disk can be freed. For example, a node can learn of a DROP only by appending to its metadata log. Likewise, it can delete old commit log
// files only after writing its manifest.
func standingShare(name string) reserve.Share {
	switch strings.TrimSuffix(name, ".new") {
	case metadataName, smallfile.Format.Name:
		return reserve.All
	case "manifest.journal":
		return reserve.Half
	}
	return reserve.None
}

// lendReserve lets some files use the node's reserve of disk space, until the caller calls the returned function. These files are the
// node's own records, and the snapshots and last flushes of the given tables. On a full disk, the reserve is needed to start the node, and
// to carry out a TRUNCATE or a DROP.
func (d *dataDisks) lendReserve(tables ...schema.UUID) (end func()) {
	folders := make(map[string]bool, len(tables))
	for _, id := range tables {
		folders[hex.EncodeToString(id[:])] = true
	}
	own := hex.EncodeToString(localdata.EventsID[:])
	return d.reserve.Lend(func(name string) reserve.Share {
		parts := strings.Split(name, "/") // keyspace, table-id, and so on
		if len(parts) == 1 || strings.HasPrefix(parts[len(parts)-1], vfs.LogMarkName) {
			return reserve.All
		}
		switch id := parts[1][strings.LastIndexByte(parts[1], '-')+1:]; {
		case id == own, folders[id] && len(parts) > 2 && parts[2] == "snapshots":
			return reserve.All
		case folders[id], parts[0] == "cdc_raw", parts[0] == notice.DirName:
			// These files may use only half of the reserved disk space. Otherwise a large memtable or CDC backlog could leave no room for
			// the other files.
			return reserve.Half
		}
		return reserve.None
	})
}

func (d *dataDisks) halt(setting string, p Policy, err error) {
	err = fmt.Errorf("%s is %s: %w", setting, p, err)
	d.failure.CompareAndSwap(nil, &err)
	if p == Die && !d.dying.Swap(true) || p != Die && !d.stopped.Swap(true) {
		d.halts <- Halt{err, p == Die}
	}
}

// isDiskFailure reports whether an error shows a broken disk, as opposed to a full disk, a missing file or a limit of the process.
func isDiskFailure(op vfs.Op, err error) bool {
	return vfs.IsBroken(err) || (op == vfs.OpCreate || op == vfs.OpMkdir) && errors.Is(err, fs.ErrPermission)
}

func (d *dataDisks) diskFailed(op vfs.Op, name string, err error) {
	if !isDiskFailure(op, err) {
		return
	}
	o, i := d.opts, d.Of(name)
	_, inLog := disks.Within(o.Storage.LogDir(o.Dir), name)
	switch {
	case i < 0 || inLog:
	// The node cannot continue without the first data directory, because that directory holds the manifest.
	case i == 0 || o.Disks.DiskPolicy != BestEffort:
		d.halt("disk_failure_policy", o.Disks.DiskPolicy, err)
	default:
		d.giveUp(i, err)
	}
}

func (d *dataDisks) giveUp(i int, reason error) {
	if d.GiveUp(i) {
		d.opts.Log.ErrorContext(event.Strikes(event.Disk, reason), "A data directory is given up, because disk_failure_policy is best_effort. Its rows come from the other replicas",
			slog.String("directory", d.opts.Disks.More[i-1]), slog.Any("reason", reason))
	}
	wake.Up(d.lost)
}

// dropLostSSTables runs until ctx ends. Whenever the node stops using a failed data directory, the function removes that directory's
// SSTables from the engine.
func (d *dataDisks) dropLostSSTables(ctx context.Context, e *storage.Engine) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-d.lost:
		}
		if count, err := e.DropMissing(ctx); count > 0 || err != nil {
			d.opts.Log.Error("The SSTables of a failed data directory are left out of reads", slog.Int("sstables", count), slog.Any("error", err))
		}
	}
}

// This method checks that all additional data directories of the last run are still configured and present. It changes no file.
func (d *dataDisks) inspect() error {
	o := d.opts
	listed, err := disks.Listed(o.FS, o.Dir)
	if err != nil {
		return err
	}
	o.Storage.DiskSwapped = len(listed) > 0 && disks.Swapped(d.plain, o.Dir, o.Disks.More)
	for _, dir := range listed {
		i := slices.IndexFunc(o.Disks.More, func(given string) bool { return vfs.Same(d.plain, given, dir) })
		if i < 0 {
			return fmt.Errorf("the node has SSTables in %s, which is not among data_file_directories. If they were moved, delete %s", dir, smallfile.Directories.Path(o.Dir))
		}
		mark, err := format.ReadMark(o.FS, dir)
		switch {
		case mark != nil:
		case o.Disks.DiskPolicy != BestEffort:
			return fmt.Errorf("data directory %s: %w. To give up its data, start with disk_failure_policy: best_effort",
				dir, cmp.Or(err, errors.New("it is empty or not mounted")))
		case err != nil:
			d.giveUp(i+1, err)
			o.Storage.DiskLost = true
		default:
			o.Log.Error("A data directory is empty, and its data are given up. Its rows come from the other replicas", slog.String("directory", dir))
			o.Storage.DiskLost, d.emptied = true, append(d.emptied, dir)
		}
	}
	return nil
}

// This method writes the list of the additional data directories into the node's folder. It first raises the folder's format version,
// because an older version of Helenus would not look into those directories.
func (d *dataDisks) list(folder *format.Folder) error {
	if len(d.opts.Disks.More) == 0 {
		return nil
	}
	if err := folder.StepUp(format.V2); err != nil {
		return err
	}
	return d.WriteList()
}
