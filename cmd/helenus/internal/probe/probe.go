// Package probe has the health checks of the container images: the ready probe, and the stand-ins for curl and nc.
package probe

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/internal/noeffect"
)

// probeTime is the timeout of a health check.
const probeTime = 5 * time.Second

// probeAddress returns the abstract Unix socket on which this container's node reports whether it is ready. Unlike a port, the socket does
// not depend on settings, logins or TLS. Its name contains the mount namespace, so that containers that share a network get different
// sockets.
func probeAddress() string {
	// Without /proc, the namespace's name is empty, and all containers share one address.
	container, _ := os.Readlink("/proc/self/ns/mnt")
	return "@helenus-ready-" + container
}

// Answer starts to answer health checks, and does so until the returned listener is closed. Each answer is either "ready" or the
// reason why the node is not ready.
func Answer(ready func() error) (io.Closer, error) {
	l, err := net.Listen("unix", probeAddress())
	if err != nil {
		return nil, err
	}
	go serveProbes(l, ready)
	return l, nil
}

// acceptAgain is the delay before Accept is tried again. Accept fails, for example, if the process has too many open files.
const acceptAgain = 100 * time.Millisecond

func serveProbes(l net.Listener, ready func() error) {
	for {
		c, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			time.Sleep(acceptAgain)
			continue
		}
		answer := "ready"
		if err := ready(); err != nil {
			answer = err.Error()
		}
		_, _ = io.WriteString(c, answer) // the caller may have given up
		_ = c.Close()
	}
}

// Ready implements /ready-probe.sh, the health check of the container image.
func Ready() int {
	answer := []byte("the node has not started")
	if c, err := net.DialTimeout("unix", probeAddress(), probeTime); err == nil {
		defer c.Close()
		_ = c.SetDeadline(time.Now().Add(probeTime)) // fails only on a closed connection
		if answer, err = io.ReadAll(io.LimitReader(c, 4<<10)); err != nil {
			answer = []byte(err.Error())
		}
	}
	fmt.Printf("%s\n", answer)
	if string(answer) != "ready" {
		return 1
	}
	return 0
}

// Netcat stands in for the program nc in the container image. It implements the option -z, because health checks use that option and the
// nc of Debian's busybox does not have it. Every other call is passed on to busybox.
func Netcat(args []string) int {
	fs := pflag.NewFlagSet("nc", pflag.ContinueOnError)
	fs.Usage = func() {}
	scan, verbose := fs.BoolP("scan", "z", false, ""), fs.BoolP("verbose", "v", false, "")
	seconds := fs.IntP("wait", "w", int(probeTime.Seconds()), "")
	fs.BoolP("numeric", "n", false, noeffect.Find("nc -n").Help())
	fs.BoolP("ipv4", "4", false, noeffect.Find("nc -4").Help())
	if err := fs.Parse(args); err != nil || !*scan || fs.NArg() != 2 {
		return replaceProcess("busybox", append([]string{"nc"}, args...))
	}
	address := net.JoinHostPort(fs.Arg(0), fs.Arg(1))
	c, err := net.DialTimeout("tcp", address, time.Duration(*seconds)*time.Second)
	switch {
	case err != nil && *verbose:
		fmt.Fprintln(os.Stderr, "nc:", err)
	case *verbose:
		fmt.Fprintf(os.Stderr, "Connection to %s %s port [tcp/*] succeeded!\n", fs.Arg(0), fs.Arg(1))
	}
	if err != nil {
		return 1
	}
	_ = c.Close() // nothing was sent
	return 0
}

// replaceProcess runs another program in place of this one. It returns an exit code if that fails.
func replaceProcess(name string, args []string) int {
	path, err := exec.LookPath(name)
	if err == nil {
		err = syscall.Exec(path, args, os.Environ())
	}
	fmt.Fprintf(os.Stderr, "helenus: %v\n", err)
	return 127
}
