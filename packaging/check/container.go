package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// engine stands in for Docker. A container is an overlay on the image's root folder, with its own mounts, processes and host name. All
// containers share the network of this process, which has nothing but loopback.
type engine struct {
	root    string
	config  *imageConfig
	dir     string // the folder for the containers
	running []*container
}

// spec is what docker run is given.
type spec struct {
	env     []string
	files   map[string]string // by path; a path that ends with a slash is an empty volume
	volumes map[string]string // folders of this machine, by their paths in the container
	command []string          // nil for the image's
	user    string            // "" for the image's
	root    string            // of a container that is started again
}

type container struct {
	spec
	process *exec.Cmd
	first   *os.Process // the container's process 1, or nil if it has ended at once
	ended   chan error
}

// enter prepares the mounts of a container, as root, and runs its command. Its arguments are the root folder, the user
// and the command.
const enter = `root=$1 user=$2; shift 2; cd "$root" && mkdir -p proc dev && mount -t proc proc proc && mount -t tmpfs tmpfs dev &&
for d in null zero urandom; do touch dev/$d && mount --bind /dev/$d dev/$d; done && ln -sfn /proc/self/fd dev/fd &&
hostname container && exec chroot --userspec="$user" . /usr/bin/env -i "$@"`

// create makes the root folder of a new container. Its mounts end with this process.
func (e *engine) create(s spec) (string, error) {
	dir, err := os.MkdirTemp(e.dir, "container-")
	if err != nil {
		return "", err
	}
	root := filepath.Join(dir, "root")
	if err := errors.Join(put(dir, "root/", ""), put(dir, "upper/", ""), put(dir, "work/", ""),
		command("mount", "-t", "overlay", "-o", fmt.Sprintf("lowerdir=%s,upperdir=%s/upper,workdir=%[2]s/work", e.root, dir), "overlay", root)); err != nil {
		return "", err
	}
	err = put(root, "/etc/hosts", "127.0.0.1 localhost container\n")
	for _, path := range slices.Sorted(maps.Keys(s.volumes)) { // a volume may lie in another one
		folder := s.volumes[path]
		err = errors.Join(err, put(root, path+"/", ""), command("mount", "--bind", folder, filepath.Join(root, path)))
	}
	for path, text := range s.files {
		err = errors.Join(err, put(root, path, text))
	}
	return root, err
}

// run starts a container and does not wait for it.
func (e *engine) run(s spec) (c *container, err error) {
	if s.root == "" {
		if s.root, err = e.create(s); err != nil {
			return nil, err
		}
	}
	s.env, s.user = slices.Concat([]string{"HOME=/root"}, e.config.Env, s.env), cmp.Or(s.user, e.config.User, "0")
	if _, err := strconv.Atoi(s.user); err == nil {
		s.user += ":0" // as Docker does for a number that /etc/passwd lacks
	}
	if s.command == nil {
		s.command = e.config.Cmd
	}
	log, err := os.Create(s.root + ".log")
	if err != nil {
		return nil, err
	}
	defer log.Close()
	c = &container{spec: s, ended: make(chan error, 1)}
	c.process = exec.Command("unshare", slices.Concat([]string{"--mount", "--uts", "--pid", "--fork", "sh", "-c", enter, "sh", s.root, s.user},
		s.env, e.config.Entrypoint, s.command)...)
	c.process.Stdout, c.process.Stderr = log, log
	if err := c.process.Start(); err != nil {
		return nil, err
	}
	go func() { c.ended <- c.process.Wait() }()
	e.running = append(e.running, c)
	return c, c.until("its start", c.findFirst)
}

// finish runs a container until it ends, and returns its log.
func (e *engine) finish(s spec) (string, error) {
	c, err := e.run(s)
	if c == nil {
		return "", err
	}
	select {
	case err = <-c.ended:
		e.running = e.running[:len(e.running)-1]
	case <-time.After(patience):
		err = errors.New("the container does not end")
	}
	return c.logs(), err
}

// findFirst finds the container's process 1. It fails until that process has entered the root folder.
func (c *container) findFirst() error {
	child, err := exec.Command("pgrep", "-P", strconv.Itoa(c.process.Process.Pid)).Output()
	pid, _ := strconv.Atoi(strings.TrimSpace(string(child))) // without a child, the next step fails
	if root, _ := os.Readlink(fmt.Sprintf("/proc/%d/root", pid)); root != c.root {
		return errors.Join(errors.New("its root is "+root), err)
	}
	c.first, err = os.FindProcess(pid)
	return err
}

func (c *container) signal(s os.Signal) {
	if c.first != nil {
		_ = c.first.Signal(s) // it may have ended
	}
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
	cmd := exec.CommandContext(ctx, "nsenter", slices.Concat([]string{"--target", strconv.Itoa(c.first.Pid), "--mount", "--uts", "--pid",
		"chroot", "--userspec=" + c.user, c.root, "/usr/bin/env", "-i"}, c.env, args)...)
	cmd.WaitDelay = time.Second // the command outlives nsenter
	out, err := cmd.CombinedOutput()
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

// killAll ends the containers as docker kill does.
func (e *engine) killAll() {
	for _, c := range e.running {
		c.signal(os.Kill)
		select {
		case <-c.ended:
		case <-time.After(patience):
		}
	}
	e.running = nil
}

// stopAll ends the containers as docker stop does.
func (e *engine) stopAll() (err error) {
	for _, c := range e.running {
		c.signal(syscall.SIGTERM)
		select {
		case end := <-c.ended:
			if end != nil {
				err = errors.Join(err, fmt.Errorf("the container ended badly: %w\n%s", end, c.logs()))
			}
		case <-time.After(patience):
			c.signal(os.Kill)
			err = errors.Join(err, errors.New("the container does not end on SIGTERM"))
		}
	}
	e.running = nil
	return err
}
