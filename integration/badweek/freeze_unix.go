//go:build unix

package main

import (
	"os"
	"syscall"
	"time"
)

// freeze stops a process for some time.
func freeze(p *os.Process, d time.Duration) error {
	if err := p.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	time.Sleep(d)
	return p.Signal(syscall.SIGCONT)
}
