//go:build !linux || !(amd64 || arm64)

package socket

import (
	"net"
	"runtime"
	"sync/atomic"
)

// Quick returns c on this system.
func Quick(c net.Conn) net.Conn { return c }

// Restful returns c on this system.
func Restful(c net.Conn, _ *atomic.Bool) net.Conn { return c }

// KeepMonitor does nothing on this system, where ordinary system calls wake the Go runtime's monitor thread.
func KeepMonitor() {}

// Yield lets other goroutines run.
func Yield() { runtime.Gosched() }
