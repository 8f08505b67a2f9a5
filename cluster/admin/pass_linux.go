package admin

import (
	"net"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

const namesCallers = true

// nobody is the ID of the user "nobody". This ID can stand for several users, because Linux also reports it for every user that is not
// mapped into the node's user namespace.
const nobody = 65534

// isOwner reports whether the other end of a Unix socket is a process of root or of the node's user.
func isOwner(c net.Conn) (owner bool) {
	raw, err := c.(*net.UnixConn).SyscallConn()
	if err != nil {
		return false
	}
	// If the call fails, the result stays false.
	_ = raw.Control(func(fd uintptr) {
		if who, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED); err == nil {
			owner = who.Uid == 0 || int(who.Uid) == os.Geteuid() && (who.Uid != nobody || mapsAllUsers())
		}
	})
	return owner
}

func mapsAllUsers() bool {
	// If the file cannot be read, the result is false.
	b, _ := os.ReadFile("/proc/self/uid_map")
	return slices.Equal(strings.Fields(string(b)), []string{"0", "0", "4294967295"})
}
