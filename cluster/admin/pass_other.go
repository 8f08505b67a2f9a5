//go:build !linux

package admin

import "net"

const namesCallers = false

func isOwner(net.Conn) bool { return false }
