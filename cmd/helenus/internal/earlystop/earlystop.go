// Package earlystop obeys a stop that reaches a container's first process before the program handles signals. Go's runtime would try to die
// of the signal, which the kernel does not allow process 1, and would then exit with the code 2.
//
// The package imports only the standard library, so that it is initialized before most others.
package earlystop

import (
	"os"
	"os/signal"
	"syscall"
)

// arrived holds the first signal that has arrived before End.
var arrived = make(chan os.Signal, 1)

//nolint:gochecknoinits // the initialization of the other packages takes most of the time before main
func init() {
	if os.Getpid() == 1 {
		begin()
	}
}

func begin() { signal.Notify(arrived, syscall.SIGTERM, syscall.SIGINT) }

// End ends the process if it has been asked to stop, with the exit code that a shell shows for the signal. Otherwise it leaves later
// signals to the caller. A command that handles them itself calls End after it has begun to do so, and any other command calls it at once.
func End() {
	signal.Stop(arrived)
	select {
	case s := <-arrived:
		os.Exit(128 + int(s.(syscall.Signal)))
	default:
	}
}
