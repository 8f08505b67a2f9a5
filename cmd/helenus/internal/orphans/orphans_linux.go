package orphans

import (
	"os"
	"os/signal"
	"runtime"

	"golang.org/x/sys/unix"
)

//nolint:gochecknoinits // only during initialization is the main goroutine sure to be on the main thread
func init() {
	if adopts() {
		runtime.LockOSThread()
	}
}

// adopts reports whether the kernel gives orphans to this process.
func adopts() bool { return os.Getpid() == 1 }

// CollectDuring runs the program and returns its exit code. In process 1 it collects orphans meanwhile. The main goroutine must call it.
func CollectDuring(program func() int) int {
	if !adopts() {
		return program()
	}
	return collectDuring(program)
}

// collectDuring must be called by a goroutine that is locked to the main thread.
func collectDuring(program func() int) int {
	ended, exit := make(chan os.Signal, 1), make(chan int)
	signal.Notify(ended, unix.SIGCHLD)
	defer signal.Stop(ended)
	go func() { exit <- program() }()
	for {
		// One signal may stand for several orphans. An error means that there is none.
		if pid, _ := unix.Wait4(-1, nil, unix.WNOHANG|unix.WNOTHREAD, nil); pid > 0 {
			continue
		}
		select {
		case <-ended:
		case code := <-exit:
			return code
		}
	}
}
