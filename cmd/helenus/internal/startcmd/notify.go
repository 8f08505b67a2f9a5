package startcmd

import (
	"net"
	"os"
)

// notifyReady tells the supervisor that started this process that clients are served, if it wants to know. Source: sd_notify(3).
func notifyReady() error {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return nil
	}
	c, err := net.Dial("unixgram", socket)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Write([]byte("READY=1"))
	return err
}
