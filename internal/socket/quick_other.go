//go:build !linux || !(amd64 || arm64)

package socket

import (
	"net"
	"runtime"
)

// Quick returns c on this system.
func Quick(c net.Conn) net.Conn { return c }

// Yield lets other goroutines run.
func Yield() { runtime.Gosched() }
