package main

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// patience bounds the start and the stop of a node, even on a busy machine.
const patience = 90 * time.Second

// node is a program that serves clients from a root folder of its own.
type node struct {
	cmd         *exec.Cmd
	out         bytes.Buffer
	done        chan error
	port, admin int
}

// start runs a node as user (nil for root), chrooted to root unless that is empty. env is its whole environment. It returns when
// clients are served.
func start(root string, user *syscall.Credential, env []string, name string, args ...string) (*node, error) {
	n := &node{done: make(chan error, 1)}
	var internode int
	for _, p := range []*int{&n.port, &n.admin, &internode} {
		var err error
		if *p, err = freePort(); err != nil {
			return nil, err
		}
	}
	n.cmd = &exec.Cmd{
		Path: name, Args: append([]string{filepath.Base(name)}, args...), Dir: "/", Stdout: &n.out, Stderr: &n.out,
		Env:         append(env, "HELENUS_PORT="+strconv.Itoa(n.port), "HELENUS_ADMIN_PORT="+strconv.Itoa(n.admin), "HELENUS_INTERNODE_PORT="+strconv.Itoa(internode)),
		SysProcAttr: &syscall.SysProcAttr{Chroot: root, Credential: user},
	}
	if err := n.cmd.Start(); err != nil {
		return nil, err
	}
	go func() { n.done <- n.cmd.Wait() }()
	for began := time.Now(); time.Since(began) < patience; time.Sleep(50 * time.Millisecond) {
		select {
		case err := <-n.done:
			return nil, fmt.Errorf("the node ended: %v\n%s", err, n.out.String())
		default:
		}
		if serves(n.port) {
			return n, nil
		}
	}
	return nil, errors.Join(fmt.Errorf("no clients are served after %s", patience), n.stop())
}

// serves reports whether a node answers OPTIONS. A node that is not ready resets connections.
func serves(port int) bool {
	c, err := net.Dial("tcp", "127.0.0.1:"+strconv.Itoa(port))
	if err != nil {
		return false
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(5 * time.Second)); err != nil {
		return false
	}
	if _, err := c.Write([]byte{4, 0, 0, 1, 5, 0, 0, 0, 0}); err != nil {
		return false
	}
	_, err = c.Read(make([]byte, 9))
	return err == nil
}

// stop ends the node as a supervisor does.
func (n *node) stop() error {
	if err := n.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case err := <-n.done:
		if err != nil {
			return fmt.Errorf("the node ended badly: %w\n%s", err, n.out.String())
		}
		return nil
	case <-time.After(patience):
		return errors.Join(fmt.Errorf("the node does not end on SIGTERM\n%s", n.out.String()), n.cmd.Process.Kill())
	}
}

// in runs a program to its end in a root folder and returns what it prints. env is all of its environment.
func in(root string, env []string, name string, args ...string) (string, error) {
	cmd := &exec.Cmd{Path: name, Args: append([]string{filepath.Base(name)}, args...), Dir: "/", Env: env, SysProcAttr: &syscall.SysProcAttr{Chroot: root}}
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%s", filepath.Base(name), strings.Join(args, " "), err, out)
	}
	return string(out), err
}

func freePort() (int, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	return l.Addr().(*net.TCPAddr).Port, l.Close()
}

// isCommitted checks that a program names the commit that is checked out.
func isCommitted(version string) error {
	head, err := exec.Command("git", "rev-parse", "HEAD").Output()
	if err == nil && !strings.Contains(version, string(head[:12])) {
		err = fmt.Errorf("the program is not of the commit %s: %s", head[:12], version)
	}
	return err
}

// temporary creates a folder and returns a function that removes it.
func temporary() (dir string, remove func(), err error) {
	dir, err = os.MkdirTemp("", "helenus-check-")
	return dir, func() {
		if err := os.RemoveAll(dir); err != nil {
			fmt.Fprintln(os.Stderr, "check:", err)
		}
	}, err
}
