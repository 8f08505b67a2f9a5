//go:build unix

package main

import (
	"cmp"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

// becomeUser gives the folders to a user and then drops root for that user. It does nothing unless the process runs as
// root.
func becomeUser(name string, folders []string, log *slog.Logger) error {
	if os.Getuid() != 0 {
		return nil
	}
	u, err := user.Lookup(name)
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
	for _, dir := range folders {
		if err := cmp.Or(os.MkdirAll(dir, 0o755), own(dir, uid, gid)); err != nil { // a volume may refuse that and still let the user write
			log.Warn(fmt.Sprintf("%s could not be given to the user %s", dir, name), slog.String("error", err.Error()))
		}
	}
	if err := syscall.Setgroups([]int{gid}); err != nil {
		return fmt.Errorf("becoming the user %s: %w", name, err)
	}
	if err := syscall.Setgid(gid); err != nil {
		return fmt.Errorf("becoming the user %s: %w", name, err)
	}
	if err := syscall.Setuid(uid); err != nil {
		return fmt.Errorf("becoming the user %s: %w", name, err)
	}
	return nil
}

// own gives a folder and all in it to a user.
func own(dir string, uid, gid int) error {
	return filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		if s, ok := info.Sys().(*syscall.Stat_t); ok && int(s.Uid) == uid {
			return nil
		}
		return os.Lchown(path, uid, gid)
	})
}

// ownSession returns the attributes that start a process in a new session, so that the terminal's signals do not reach it.
func ownSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
