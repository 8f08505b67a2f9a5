package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

var systemPath = []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive"}

// manager is a package manager, with its arguments to install the file /helenus.package and to remove it again.
type manager struct {
	program         string
	install, remove []string
}

var (
	dpkg = manager{"/usr/bin/dpkg", []string{"--install", "/helenus.package"}, []string{"--purge", "helenus"}}
	// On Debian the rpm database is empty, so dependencies cannot be checked.
	rpm = manager{"/usr/bin/rpm", []string{"--install", "--nodeps", "/helenus.package"}, []string{"--erase", "helenus"}}
)

// check installs a package into an overlay of this machine's root folder, runs its service's command, and removes it.
func (m manager) check(path string, c client) (err error) {
	if _, err := os.Stat(m.program); err != nil {
		return fmt.Errorf("install %s first: %w", filepath.Base(m.program), err)
	}
	dir, remove, err := temporary()
	if err != nil {
		return err
	}
	defer remove()
	layer, work, root := filepath.Join(dir, "layer"), filepath.Join(dir, "work"), filepath.Join(dir, "root")
	for _, d := range []string{layer, work, root} {
		if err := os.Mkdir(d, 0o755); err != nil {
			return err
		}
	}
	if err := syscall.Mount("overlay", root, "overlay", 0, "lowerdir=/,upperdir="+layer+",workdir="+work); err != nil {
		return fmt.Errorf("a layer over the root folder: %w", err)
	}
	defer func() { err = errors.Join(err, syscall.Unmount(root, 0)) }()                  // before remove
	if err := os.RemoveAll(filepath.Join(root, "var", "lib", "cassandra")); err != nil { // in the layer alone
		return err
	}
	const null = 1<<8 | 3 // the device that scripts write to
	if err := syscall.Mknod(filepath.Join(root, "dev", "null"), syscall.S_IFCHR|0o666, null); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(root, "helenus.package"), data, 0o644); err != nil {
		return err
	}
	if _, err := in(root, systemPath, m.program, m.install...); err != nil {
		return err
	}
	if info, err := os.Stat(filepath.Join(root, "etc", "cassandra", "cassandra.yaml")); err != nil || info.Mode()&0o007 != 0 {
		return errors.Join(errors.New("the settings must be closed to other users"), err)
	}
	version, err := in(root, systemPath, "/usr/bin/helenus", "version")
	if err != nil {
		return err
	}
	if err := isCommitted(version); err != nil {
		return err
	}
	run, user, err := service(root)
	if err != nil {
		return err
	}
	n, err := start(root, user, systemPath, run[0], run[1:]...)
	if err != nil {
		return err
	}
	talked := c.converse(n.port)
	status, told := in(root, systemPath, "/usr/bin/nodetool", "-p", strconv.Itoa(n.admin), "status")
	if told == nil && !strings.Contains(status, "UN  127.0.0.1") {
		told = fmt.Errorf("nodetool status shows no node that is up:\n%s", status)
	}
	if err := errors.Join(talked, told, n.stop()); err != nil {
		return err
	}
	if _, err := in(root, systemPath, m.program, m.remove...); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(root, "var", "lib", "cassandra", "data", "metadata.log")); err != nil {
		return fmt.Errorf("the data did not outlive the package: %w", err)
	}
	if _, err := os.Lstat(filepath.Join(root, "usr", "sbin", "cassandra")); !os.IsNotExist(err) {
		return fmt.Errorf("the program outlived the package: %v", err)
	}
	return nil
}

// service returns what the installed service runs, and as which user.
func service(root string) (run []string, user *syscall.Credential, err error) {
	unit, err := os.ReadFile(filepath.Join(root, "usr", "lib", "systemd", "system", "cassandra.service"))
	if err != nil {
		return nil, nil, err
	}
	name := ""
	for line := range strings.Lines(string(unit)) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		switch key {
		case "ExecStart":
			run = strings.Fields(value)
		case "User":
			name = value
		}
	}
	users, err := os.ReadFile(filepath.Join(root, "etc", "passwd"))
	if err != nil {
		return nil, nil, err
	}
	for line := range strings.Lines(string(users)) {
		if f := strings.Split(line, ":"); f[0] == name && len(f) > 3 && len(run) > 0 {
			user = new(syscall.Credential)
			_, err := fmt.Sscan(f[2]+" "+f[3], &user.Uid, &user.Gid)
			return run, user, err
		}
	}
	return nil, nil, fmt.Errorf("the package made no user %q, or its service runs nothing", name)
}
