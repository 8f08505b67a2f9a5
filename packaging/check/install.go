package main

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// module is the public import path. The checks redirect it to a local clone, so that git needs no network.
const module = "github.com/helenusdb/helenus"

// user is somebody who has Go and no checkout.
type user struct {
	dir  string // temporary
	head string // the commit that is checked out here
	env  []string
}

// newUser makes the clone that the user's go command finds in dir.
func newUser(dir string) (*user, error) {
	top, err := exec.Command("git", "rev-parse", "--show-toplevel", "HEAD").Output()
	if err != nil {
		return nil, err
	}
	repository, head, _ := strings.Cut(strings.TrimSpace(string(top)), "\n")
	clone := filepath.Join(dir, "helenus.git")
	if err := command("git", "clone", "--quiet", "--bare", repository, clone); err != nil {
		return nil, err
	}
	settings, err := exec.Command("go", "env", "GOMODCACHE", "GOPROXY").Output()
	if err != nil {
		return nil, err
	}
	modules, proxy, _ := strings.Cut(strings.TrimSpace(string(settings)), "\n")
	return &user{dir: dir, head: head, env: append(os.Environ(),
		"GOBIN="+dir, "GOFLAGS=-mod=mod -modcacherw -trimpath", "CGO_ENABLED=0", "GOWORK=off",
		// The other modules come from those that the checkout was built with. A new module needs a few more, which the proxy has.
		"GOMODCACHE="+filepath.Join(dir, "modules"), "GOPROXY=file://"+filepath.Join(modules, "cache", "download")+","+proxy,
		"GOPRIVATE="+module, "GONOSUMDB=*", "GOSUMDB=off",
		"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://"+clone+".insteadOf", "GIT_CONFIG_VALUE_0=https://"+module)}, nil
}

// run runs the go command in a folder.
func (u *user) run(dir string, args ...string) error {
	cmd := exec.Command("go", args...)
	cmd.Dir, cmd.Env = dir, u.env
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return nil
}

// checkInstall runs go install for the commit that is checked out.
func checkInstall(_ string, c client) error {
	dir, remove, err := temporary()
	if err != nil {
		return err
	}
	defer remove()
	u, err := newUser(dir)
	if err != nil {
		return err
	}
	if err := u.run(dir, "install", module+"/cmd/helenus@"+u.head); err != nil {
		return err
	}
	return checkProgram(dir, c)
}

// checkArchive unpacks an archive and runs its program.
func checkArchive(path string, c client) error {
	dir, remove, err := temporary()
	if err != nil {
		return err
	}
	defer remove()
	if err := command("tar", "-xzf", path, "--strip-components=1", "-C", dir); err != nil {
		return err
	}
	return checkProgram(dir, c)
}

// checkProgram checks that the program in dir names its commit and serves a session.
func checkProgram(dir string, c client) error {
	program := filepath.Join(dir, "helenus")
	version, err := exec.Command(program, "--version").Output()
	if err != nil {
		return err
	}
	if err := isCommitted(string(version)); err != nil {
		return err
	}
	n, err := start("", nil, []string{"HELENUS_DATA_DIR=" + filepath.Join(dir, "data")}, program, "start")
	if err != nil {
		return err
	}
	if err := c.converse(n.port); err != nil {
		return fmt.Errorf("%w\n%v", err, n.stop())
	}
	return n.stop()
}

// checkPackages builds testdata/shop as a separate module that uses the public packages. It runs the module's test and
// queries its database.
func checkPackages(_ string, c client) error {
	dir, remove, err := temporary()
	if err != nil {
		return err
	}
	defer remove()
	u, err := newUser(dir)
	if err != nil {
		return err
	}
	shop := filepath.Join(dir, "shop")
	if err := os.CopyFS(shop, os.DirFS(filepath.Join("check", "testdata", "shop"))); err != nil {
		return err
	}
	driver, err := exec.Command("go", "list", "-m", "-f", "{{.Path}}@{{.Version}}", "github.com/gocql/gocql").Output()
	if err != nil {
		return err
	}
	for _, args := range [][]string{
		{"mod", "init", "example.com/shop"}, {"get", module + "@" + u.head, strings.TrimSpace(string(driver))}, {"vet", "."}, {"test", "."}, {"build", "-o", "shop", "."},
	} {
		if err := u.run(shop, args...); err != nil {
			return err
		}
	}
	return talkToShop(shop, c)
}

// talkToShop runs the program, and lets the client talk to the address that it prints.
func talkToShop(dir string, c client) (err error) {
	program := exec.Command(filepath.Join(dir, "shop"))
	program.Dir, program.Stderr = dir, os.Stderr
	in, err := program.StdinPipe()
	if err != nil {
		return err
	}
	out, err := program.StdoutPipe()
	if err != nil {
		return err
	}
	if err := program.Start(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.Close(), program.Wait()) }()
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		return err
	}
	_, text, err := net.SplitHostPort(strings.TrimSpace(line))
	if err != nil {
		return err
	}
	port, err := strconv.Atoi(text)
	if err != nil {
		return err
	}
	return c.converse(port)
}
