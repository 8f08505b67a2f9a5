//go:build !linux || !(amd64 || arm64)

package socket

import "net"

// Quick returns c on this system.
func Quick(c net.Conn) net.Conn { return c }
