//go:build !unix

package server

import "net"

// readable cannot tell here, so a backlog is what one read returns.
func readable(net.Conn) bool { return false }
