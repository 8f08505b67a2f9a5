package image

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cmd/helenus/internal/volume"
	"github.com/helenusdb/helenus/storage/vfs"
)

// becomeUser makes the named user the owner of the folders, and then switches from root to that user. It keeps root as the saved user, for
// HandOver. Programs that the process starts do not inherit that. It does nothing unless the process runs as root.
func becomeUser(name string, folders []string, log *slog.Logger) error {
	if os.Getuid() != 0 {
		return nil
	}
	u, err := user.Lookup(name)
	if name == bitnamiUser { // Bitnami's user has only a number, and belongs to root's group
		u, err = &user.User{Uid: name, Gid: "0", HomeDir: "/"}, nil
	}
	if err != nil {
		return err
	}
	uid, err := strconv.Atoi(u.Uid)
	if err != nil {
		return err
	}
	gid, err := strconv.Atoi(u.Gid)
	if err != nil {
		return err
	}
	giveAll(folders, uid, gid, log)
	groups := []int{gid}
	more, _ := u.GroupIds() // Bitnami's user has no name, and so no further groups
	for _, id := range more {
		if n, err := strconv.Atoi(id); err == nil && n != gid {
			groups = append(groups, n)
		}
	}
	if home := os.Getenv("HOME"); home == "" || home == "/root" {
		_ = os.Setenv("HOME", u.HomeDir) // fails only for an invalid name
	}
	if err := switchUser(uid, gid, groups); err != nil {
		return fmt.Errorf("becoming the user %s: %w. Start the container with --user %d:%d, or leave it the capabilities SETUID and SETGID",
			name, err, uid, gid)
	}
	return nil
}

// switchUser changes the real and the effective user. The groups change first, because only root may change them.
func switchUser(uid, gid int, groups []int) error {
	if err := syscall.Setgroups(groups); err != nil {
		return err
	}
	if err := syscall.Setgid(gid); err != nil {
		return err
	}
	return syscall.Setresuid(uid, uid, 0)
}

// keepsRoot reports whether becomeUser has run, and HandOver has not.
func keepsRoot() bool {
	uid, _, saved := unix.Getresuid()
	return uid != 0 && saved == 0
}

// AsRoot calls f as root, if the process has kept root as its saved user. Otherwise it just calls f.
func AsRoot(f func() error) error {
	if !keepsRoot() {
		return f()
	}
	uid := os.Getuid()
	if err := syscall.Setresuid(0, 0, 0); err != nil {
		return err
	}
	return errors.Join(f(), syscall.Setresuid(uid, uid, 0))
}

// Strangers returns the places for data in which root sees no database, such as the closed folders of other programs. It returns nil after
// HandOver, and unless the entry point was started as root.
func (k Kind) Strangers() (list []string, err error) {
	if k == "" || !keepsRoot() {
		return nil, nil
	}
	err = AsRoot(func() error {
		list = volume.Strangers(namedVolumes())
		return nil
	})
	return list, err
}

// HandOver gives the volumes to the node's user, and gives up root for good. If an owner has to change, it first calls accept as root, so
// that a start which is refused leaves the volumes to their user. It does nothing unless the entry point was started as root.
func (k Kind) HandOver(accept func() error, log *slog.Logger) error {
	if k == "" || !keepsRoot() {
		return nil
	}
	uid, gid, folders := os.Getuid(), os.Getgid(), k.Traits().volumes()
	err := AsRoot(func() error {
		folders = append(folders, volume.LinkedLogs(folders)...)
		errOther := errors.New("another owner")
		if !slices.ContainsFunc(folders, func(dir string) bool { return eachForeign(dir, uid, func(string) error { return errOther }) != nil }) {
			return nil
		}
		// On a network volume, root may see less than the node's user.
		if err := accept(); err != nil && !errors.Is(err, fs.ErrPermission) {
			return err
		}
		giveAll(folders, uid, gid, log)
		return nil
	})
	if final := syscall.Setresuid(uid, uid, uid); final != nil {
		return final
	}
	return err
}

// giveAll makes a user the owner of some folders and of everything in them.
func giveAll(folders []string, uid, gid int, log *slog.Logger) {
	for _, dir := range folders {
		// A failure is only a warning, because a volume may refuse the change of owner and still let the user write.
		if err := cmp.Or(os.MkdirAll(dir, 0o755), eachForeign(dir, uid, func(name string) error { return os.Lchown(name, uid, gid) })); err != nil {
			log.Warn(fmt.Sprintf("%s could not be given to the user %d", dir, uid), slog.String("error", err.Error()))
		}
	}
}

// eachForeign calls f with each file and folder in dir that the user does not own. It leaves out the folders of running nodes, and holds the
// locks of the others meanwhile.
func eachForeign(dir string, uid int, f func(name string) error) error {
	var locks []io.Closer
	defer func() {
		for _, lock := range locks {
			_ = lock.Close() // nothing was written
		}
	}()
	return filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if lockFile := filepath.Join(name, node.LockName); d.IsDir() && exists(lockFile) {
			lock, err := vfs.OS{}.Lock(lockFile)
			if errors.Is(err, vfs.ErrLocked) {
				return fs.SkipDir
			} else if err == nil {
				locks = append(locks, lock)
			}
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		// The link's witness is another name of a lock, and changes its owner with that.
		if s, ok := info.Sys().(*syscall.Stat_t); ok && int(s.Uid) == uid || d.Name() == volume.WitnessName {
			return nil
		}
		return f(name)
	})
}

// volumes returns the folders for data that the node's user gets from root.
func (t Traits) volumes() []string {
	folders := append(volume.Empty(), CassandraHome)
	if t.ObeysBitnami {
		// A folder for the log inside of these is left to the node. Made beforehand in a new data folder, it would look like a stranger's.
		folders = slices.DeleteFunc(append(folders, os.Getenv(Prefix+"DATA_DIR")), func(dir string) bool { return dir == "" })
		log := os.Getenv(Prefix + "COMMITLOG_DIR")
		if log != "" && !slices.ContainsFunc(folders, func(dir string) bool { return vfs.Contains(vfs.OS{}, dir, log) }) {
			folders = append(folders, log)
		}
	}
	return folders
}
