package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// engine stands in for Docker. A container is a copy of the image's root folder with its own mounts and host name. All
// containers share the network of this process, which has nothing but loopback.
type engine struct {
	root    string
	config  *imageConfig
	running []*container
}

// spec is what docker run is given.
type spec struct {
	env     []string
	files   map[string]string // by path; a path that ends with a slash is an empty volume
	command []string          // nil for the image's
	user    int
	root    string // of a container that is started again
}

type container struct {
	spec
	process *exec.Cmd
	ended   chan error
}

// enter prepares the mounts of a container, as root, and runs its command. Its arguments are the root folder, the user
// and the command.
const enter = `root=$1 user=$2; shift 2; cd "$root" && mkdir -p proc dev && mount -t proc proc proc &&
for d in null zero urandom; do touch dev/$d && mount --bind /dev/$d dev/$d; done && ln -sfn /proc/self/fd dev/fd &&
hostname container && exec chroot --userspec="$user:$user" . /usr/bin/env -i "$@"`

// run starts a container and does not wait for it.
func (e *engine) run(s spec) (c *container, err error) {
	if s.root == "" {
		if s.root, err = os.MkdirTemp(filepath.Dir(e.root), "container-"); err != nil {
			return nil, err
		}
		if err := errors.Join(command("cp", "-a", e.root+"/.", s.root), put(s.root, "/etc/hosts", "127.0.0.1 localhost container\n")); err != nil {
			return nil, err
		}
		for path, text := range s.files {
			if err := put(s.root, path, text); err != nil {
				return nil, err
			}
		}
	}
	s.env = slices.Concat(e.config.Env, []string{"HOME=/root"}, s.env)
	if s.command == nil {
		s.command = e.config.Cmd
	}
	log, err := os.Create(s.root + ".log")
	if err != nil {
		return nil, err
	}
	defer log.Close()
	c = &container{spec: s, ended: make(chan error, 1)}
	c.process = exec.Command("unshare", slices.Concat([]string{"--mount", "--uts", "sh", "-c", enter, "sh", s.root, strconv.Itoa(s.user)},
		s.env, e.config.Entrypoint, s.command)...)
	c.process.Stdout, c.process.Stderr = log, log
	if err := c.process.Start(); err != nil {
		return nil, err
	}
	go func() { c.ended <- c.process.Wait() }()
	e.running = append(e.running, c)
	// Until then the process is not in the container.
	return c, c.until("its start", func() error {
		if root, _ := os.Readlink(fmt.Sprintf("/proc/%d/root", c.process.Process.Pid)); root != s.root {
			return errors.New("its root is " + root)
		}
		return nil
	})
}

// put writes a file into a root folder, as docker cp does.
func put(root, path, text string) error {
	if strings.HasSuffix(path, "/") {
		return os.MkdirAll(filepath.Join(root, path), 0o755)
	}
	path = filepath.Join(root, path)
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755))
}

// exec runs a command in the container, as docker exec does.
func (c *container) exec(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	user := strconv.Itoa(c.user)
	out, err := exec.CommandContext(ctx, "nsenter", slices.Concat([]string{"--target", strconv.Itoa(c.process.Process.Pid), "--mount", "--uts", "--root", "--wd",
		"--setuid", user, "--setgid", user, "/usr/bin/env", "-i"}, c.env, args)...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%q: %w\n%s", args, err, out)
	}
	return string(out), err
}

// prints returns an error unless a command succeeds and prints a text.
func (c *container) prints(want string, args ...string) error {
	out, err := c.exec(args...)
	if err == nil && !strings.Contains(out, want) {
		err = fmt.Errorf("%q does not print %q:\n%s", args, want, out)
	}
	return err
}

// await runs a command until it succeeds and prints a text.
func (c *container) await(want string, args ...string) error {
	return c.until(args[0], func() error { return c.prints(want, args...) })
}

// until calls try until it succeeds.
func (c *container) until(what string, try func() error) (err error) {
	for began := time.Now(); time.Since(began) < patience && len(c.ended) == 0; time.Sleep(100 * time.Millisecond) {
		if err = try(); err == nil {
			return nil
		}
	}
	return fmt.Errorf("waiting for %s: %w\nThe container's log:\n%s", what, err, c.logs())
}

func (c *container) logs() string {
	text, _ := os.ReadFile(c.root + ".log") // without it the log is empty
	return string(text)
}

// stopAll ends the containers as docker stop does.
func (e *engine) stopAll() (err error) {
	for _, c := range e.running {
		_ = c.process.Process.Signal(syscall.SIGTERM) // it may have ended
		select {
		case end := <-c.ended:
			if end != nil {
				err = errors.Join(err, fmt.Errorf("the container ended badly: %w\n%s", end, c.logs()))
			}
		case <-time.After(patience):
			err = errors.Join(err, errors.New("the container does not end on SIGTERM"), c.process.Process.Kill())
		}
	}
	e.running = nil
	return err
}
