package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/messaging/loop"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/tables/atrest"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/disks"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/logfolder"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A node never changes a folder that is not its own. To find out who owns a folder, the node only reads. It creates or locks no file
// before that.

// isFresh reports whether the folder of a new node may contain a name. An interrupted start leaves some files behind, and an empty volume
// has lost+found. Any other name means that the folder belongs to somebody else, unless vfs.IsClutter says that the name can be ignored.
func isFresh(name string) bool {
	isLeftBehind := func(f smallfile.File) bool { return f.Fresh && (f.Matches(name) || isUnfinishedSave(f, name)) }
	return name == "lost+found" || vfs.IsClutter(name) || slices.ContainsFunc(smallfile.Catalogue(), isLeftBehind)
}

// isUnfinishedSave reports whether a name belongs to a file that was about to replace one of the given kind.
func isUnfinishedSave(f smallfile.File, name string) bool {
	replaced, unfinished := strings.CutSuffix(name, ".new")
	return unfinished && f.Replaced && f.Matches(replaced)
}

// usedNames returns those names in dir that the folder of a new node may not contain. An empty folder for the commit log is allowed,
// because it is made or mounted before the node's first file.
func usedNames(fsys vfs.FS, dir string, names []string) []string {
	used := slices.DeleteFunc(slices.Clone(names), isFresh)
	if len(used) != 1 {
		return used
	}
	inside, err := fsys.List(path.Join(dir, used[0]))
	isLog := used[0] == logfolder.Name || slices.Contains(inside, smallfile.LogMark.Name)
	if isLog && (err == nil || errors.Is(err, fs.ErrNotExist)) && len(slices.DeleteFunc(inside, isFresh)) == 0 {
		return nil
	}
	return used
}

// Vacant reports whether a start would create a new node in dir. That is the case if dir is missing, is empty, or holds only leftovers of
// an interrupted start.
func Vacant(fsys vfs.FS, dir string) (bool, error) {
	names, err := fsys.List(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	if len(usedNames(fsys, dir, names)) > 0 {
		return false, nil
	}
	if !slices.Contains(names, metadataName) {
		return true, nil
	}
	log, err := metadata.ReadLog(fsys, path.Join(dir, metadataName), schema.NewSnapshot(system.Keyspaces()...))
	return log == nil, err
}

// This method returns an error if one of the node's folders belongs to somebody else, or was created with other options. If an operator
// has put a snapshot into the data folder to restore the node, the parameter r describes that snapshot. Otherwise r is nil.
func (o *Options) inspect(r *nodeRestore) error {
	names, err := o.FS.List(o.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("data folder: %w", err)
	}
	mark, err := format.ReadMark(o.FS, o.Dir)
	if err != nil {
		return err
	}
	var log *metadata.Log
	if slices.Contains(names, metadataName) && (r == nil || !r.replaces()) {
		log, err = metadata.ReadLog(o.FS, path.Join(o.Dir, metadataName), schema.NewSnapshot(system.Keyspaces()...))
		if errors.Is(err, storage.ErrCorrupt) {
			return fmt.Errorf("%w. That file holds the schema: put back a copy of it, or a snapshot of all keyspaces. A member of a ring can also "+
				"start with an empty folder and --replace-address. Set this folder aside then, because it may hold the only copy of some rows: "+
				"helenus sstable load takes the folder of each table. Nothing was changed", err)
		}
		if err != nil {
			return err
		}
	}
	if r != nil && r.node != nil {
		log = r.node.Log
	}
	if log == nil && r == nil {
		others := usedNames(o.FS, o.Dir, names)
		if len(others) > 0 {
			return o.foreignFolderError(others)
		}
	}
	for _, b := range o.externalFolders() {
		if r != nil && b.setting == "data_file_directories" && !vfs.Exists(o.FS, smallfile.Format.Path(b.dir)) {
			// This data directory is on a new disk, and holds only files of the snapshot that is being restored.
			continue
		}
		if err := b.inspect(o.FS, log, mark != nil, o.Dir); err != nil {
			return err
		}
	}
	if log == nil {
		return nil
	}
	return o.fits(log.State, log.State.Node(log.Host))
}

// CassandraFolderError refuses the data folder Dir, because it has Cassandra's keyspaces in the folder Data.
type CassandraFolderError struct{ Dir, Data string }

func (e CassandraFolderError) Error() string {
	return fmt.Sprintf("%s holds the data of an Apache Cassandra and was left alone. To import it, drain and stop Cassandra, then run:\n"+
		"  helenus import --data-dir NEW-FOLDER %s", e.Dir, e.Data)
}

// foreignFolderError returns the error for a data folder with foreign files. The error says what the folder is and what to do.
func (o *Options) foreignFolderError(names []string) error {
	switch data := foreign.DataDir(o.FS, o.Dir); {
	case slices.Contains(names, "manifest.journal"):
		return fmt.Errorf("%s holds the data of a node, but its %s is missing or empty. That file holds the schema: put back a copy of it, "+
			"or a snapshot of all keyspaces. Nothing was changed", o.Dir, metadataName)
	case data != "":
		return CassandraFolderError{o.Dir, data}
	}
	return fmt.Errorf("%s is not empty and not the folder of a node (%s), and was left alone: give a new or empty folder, like %s %s",
		o.Dir, firstNames(names), o.dirOption(), path.Join(o.Dir, "helenus-data"))
}

// firstNames lists the first few names.
func firstNames(names []string) string {
	const few = 3
	if len(names) > few {
		return strings.Join(names[:few], ", ") + ", ..."
	}
	return strings.Join(names, ", ")
}

// externalFolder is a directory that the node uses outside its data folder, such as a separate commit log directory.
type externalFolder struct {
	setting, dir string
	own          *regexp.Regexp // the names of files that a node makes there
	// This flag is set if a new node may use the files that a former node has left in this folder. Such files do no harm without the
	// former node's data folder.
	inherited bool
}

// hasHome reports whether the external folder was last used together with the data folder "home". A new node then knows that it
// replaces the node that last used the external folder.
func (b *externalFolder) hasHome(fsys vfs.FS, home string) bool {
	was := logfolder.Home(fsys, b.dir)
	return was != "" && vfs.Same(fsys, was, home)
}

// externalFolders returns the configured folders that lie outside the data folder.
func (o *Options) externalFolders() []externalFolder {
	list := []externalFolder{
		{"commitlog_directory", o.Storage.CommitLogDir, regexp.MustCompile(`^(commitlog-[0-9a-f]{16}\.log|archived\.journal(\.new)?|undo|archiving)$`), false},
		{"saved_caches_directory", o.Storage.SavedCaches.Dir, regexp.MustCompile(`^(keys|rows)\.cache(\.new)?$`), true},
	}
	if c := o.Storage.CDC; c != nil {
		list = append(list, externalFolder{"cdc_raw_directory", c.Dir, regexp.MustCompile(`^(changes-[0-9]+\.log|checkpoint\.journal(\.new)?)$`), true})
	}
	if set, ok := o.FS.(*disks.Set); ok {
		for _, dir := range set.Dirs()[1:] {
			list = append(list, externalFolder{"data_file_directories", dir, regexp.MustCompile(`^$`), false})
		}
	}
	if o.Peers != nil {
		list = append(list, externalFolder{"hints_directory", o.Peers.Hints.Dir, regexp.MustCompile(`^[0-9a-f-]{36}-[0-9]+\.hints$`), true})
	}
	return slices.DeleteFunc(list, func(b externalFolder) bool {
		return b.dir == "" || vfs.Contains(o.FS, o.Dir, b.dir)
	})
}

// This method returns an error if the external folder belongs to another node or program. The parameter "log" is the node's metadata log,
// or nil for a new node. The parameter "marked" is true if the data folder contains a format version file. The first release of Helenus
// did not write that file.
func (b *externalFolder) inspect(fsys vfs.FS, log *metadata.Log, marked bool, home string) error {
	names, err := fsys.List(b.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("%s: %w", b.setting, err)
	}
	mark, err := format.ReadMark(fsys, b.dir)
	if err != nil {
		return fmt.Errorf("%s: %w", b.setting, err)
	}
	names = slices.DeleteFunc(names, func(n string) bool {
		return n == "lost+found" || n == smallfile.Format.Name || n == smallfile.Format.Name+".new" || n == smallfile.Home.Name || n == operations.AwayMark ||
			disks.IsLabel(n) || vfs.IsClutter(n)
	})
	switch own := slices.IndexFunc(names, func(n string) bool { return !b.own.MatchString(n) }) < 0; {
	case len(names) == 0, mark != nil && log != nil && mark.Node == log.Host.String():
		return nil
	case own && b.hasHome(fsys, home) && b.inherited:
		return nil
	case mark != nil && b.hasHome(fsys, home):
		return fmt.Errorf("%s: %s holds files of another node (%s), which had this data folder before, and was left alone: "+
			"put that node's data folder back, or set these files aside too. They may hold the only copy of some rows, and helenus sstable load "+
			"reads them together with that data folder", b.setting, b.dir, firstNames(names))
	case mark != nil, own && log == nil:
		return fmt.Errorf("%s: %s holds files of another node (%s), and was left alone: give a folder of its own", b.setting, b.dir, firstNames(names))
	case log != nil && (own || !marked):
		return nil
	}
	return fmt.Errorf("%s: %s holds files of another program (%s), and was left alone: give a folder of its own", b.setting, b.dir, firstNames(names))
}

// markExternalFolders records the owner in each separately configured folder.
func (n *Node) markExternalFolders() error {
	for _, b := range n.opts.externalFolders() {
		m, err := format.ReadMark(n.opts.FS, b.dir)
		if err != nil {
			return err
		}
		if v := n.folder.Version(); m == nil || m.Version != v || m.Node != n.self.ID.String() {
			if err := n.opts.FS.MkdirAll(b.dir); err != nil {
				return fmt.Errorf("%s: %w", b.setting, err)
			}
			if err := (&format.Mark{Version: v, Node: n.self.ID.String()}).Write(n.opts.FS, b.dir); err != nil {
				return fmt.Errorf("%s: %w", b.setting, err)
			}
		}
		if !b.hasHome(n.opts.FS, n.opts.Dir) {
			if err := vfs.WriteFile(n.opts.FS, smallfile.Home.Path(b.dir), []byte(n.opts.Dir+"\n")); err != nil {
				return fmt.Errorf("%s: %w", b.setting, err)
			}
		}
		if err := n.disks.probe(b.dir, b.setting == "data_file_directories"); err != nil {
			return fmt.Errorf("%s: %w", b.setting, err)
		}
	}
	return nil
}

// Inspect returns the error with which Open would refuse the node's folders. It changes nothing.
func Inspect(ctx context.Context, o Options) error {
	n := newNode(o, loop.NewRandom())
	defer n.disks.close()
	if _, err := n.lockAndInspect(ctx); err != nil {
		return err
	}
	return n.unlock()
}

// lockAndInspect is inspectFolder under the folder's lock. A folder without the lock's file is not locked, so that it stays unchanged.
func (n *Node) lockAndInspect(ctx context.Context) (*nodeRestore, error) {
	if lock := path.Join(n.opts.Dir, LockName); vfs.Exists(n.opts.FS, lock) { // lock before reading files that another process may be writing
		if err := n.lockFolder(lock); err != nil {
			return nil, err
		}
	}
	restored, err := n.inspectFolder(ctx)
	if err != nil {
		return nil, errors.Join(err, n.unlock())
	}
	return restored, nil
}

// takeFolder locks the data folder for this process.
func (n *Node) takeFolder(ctx context.Context) error {
	o := &n.opts
	restored, err := n.lockAndInspect(ctx)
	if err != nil {
		return err
	}
	if n.lock == nil {
		if err := o.FS.MkdirAll(o.Dir); err != nil {
			return fmt.Errorf("data folder: %w", err)
		}
		if err := n.lockFolder(path.Join(o.Dir, LockName)); err != nil {
			return err
		}
	}
	o.Storage.OlderStart = olderStart(o.FS, o.Dir)
	o.removeUnfinishedSaves()
	if err = n.disks.probe(o.Dir, true); err == nil {
		n.folder, err = format.Open(o.FS, o.Dir)
	}
	if err == nil {
		err = n.takeLog(ctx, restored)
	}
	if err == nil && n.Encryption.Encrypts() {
		err = n.folder.StepUp(format.V9)
	}
	if err == nil {
		err = n.disks.markAway()
	}
	if err == nil {
		err = n.Encryption.Settle()
	}
	if err == nil && restored != nil && restored.replaces() && o.Admission != nil {
		err = o.Admission.Restore(restored.logins)
	}
	if err == nil {
		err = n.beginRestore(restored)
	}
	if err != nil {
		return errors.Join(err, n.unlock())
	}
	return nil
}

// logFolders describes the node's folders to the package logfolder. The parameter is the snapshot that is being restored, or nil.
func (n *Node) logFolders(r *nodeRestore) logfolder.Folders {
	o := &n.opts
	f := logfolder.Folders{FS: o.FS, Stored: n.disks.plain, Data: o.Dir, Log: o.Storage.CommitLogDir, Restoring: r != nil && r.replaces()}
	if o.Encryption != nil {
		f.Stored = o.Encryption.FS
	}
	return f
}

// takeLog ties the commit log to this start.
func (n *Node) takeLog(ctx context.Context, r *nodeRestore) error {
	defer n.disks.lendReserve()()
	hold, err := n.logFolders(r).Take(n.opts.Log)
	if err != nil {
		return err
	}
	n.heldLog, n.opts.Storage.ClaimLog = hold, hold.Claim
	if hold.Moved && mayBeEncrypted(&n.opts) { // the first check has not seen these files
		return n.Encryption.Check(ctx)
	}
	return nil
}

// removeUnfinishedSaves deletes the files that were about to replace one of the node's own when it crashed. They have the suffix ".new",
// and nothing reads them. The caller has locked the data folder, and has written nothing yet.
func (o *Options) removeUnfinishedSaves() {
	own := smallfile.Catalogue()
	dirs := sliceutil.Map([]string{"", "commitlog", "saved_caches", "cdc_raw", "hints", notice.DirName}, func(name string) string { return path.Join(o.Dir, name) })
	for _, dir := range sliceutil.Append(dirs, o.externalFolders(), func(b externalFolder) string { return b.dir }) {
		names, _ := o.FS.List(dir) // most of the folders are optional
		for _, name := range names {
			if slices.ContainsFunc(own, func(f smallfile.File) bool { return isUnfinishedSave(f, name) }) {
				_ = o.FS.Remove(path.Join(dir, name)) // the next start tries again
			}
		}
	}
}

// inspectFolder returns an error if the node must not use its folders, and changes nothing. If an operator has put a snapshot into the data
// folder to restore the node, it returns that snapshot.
func (n *Node) inspectFolder(ctx context.Context) (*nodeRestore, error) {
	o := &n.opts
	encrypted := mayBeEncrypted(o)
	// Only one file is checked at first, because the folder may be a stranger's, with millions of files.
	if encrypted {
		if err := o.Encryption.Check(path.Join(o.Dir, metadataName)); err != nil {
			return nil, atrest.Refusal(err)
		}
	}
	if err := n.disks.inspect(); err != nil {
		return nil, err
	}
	restored, err := findNodeRestore(o.FS, o.Dir)
	if err == nil {
		err = o.inspect(restored)
	}
	if err == nil {
		err = restored.checkTime(o.Rewind)
	}
	if err == nil {
		err = n.logFolders(restored).Check()
	}
	if err == nil && encrypted {
		err = n.Encryption.Check(ctx)
	}
	return restored, atrest.Refusal(err)
}

func (n *Node) lockFolder(lock string) (err error) {
	if n.lock, err = n.opts.FS.Lock(lock); errors.Is(err, vfs.ErrLocked) {
		return fmt.Errorf("data folder %s is in use by another process: stop that one, or give %s to use another folder: %w", n.opts.Dir, n.opts.dirOption(), err)
	}
	return err
}

// unlock lets other processes open the folder.
func (n *Node) unlock() error {
	if n.lock == nil {
		return nil
	}
	return errors.Join(n.heldLog.Close(), n.lock.Close())
}
