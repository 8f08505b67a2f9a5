package instance

import (
	"errors"
	"syscall"
)

// Windows has its own numbers for the errors of sockets, and package syscall does not translate them.
const (
	windowsInUse        = syscall.Errno(10048) // WSAEADDRINUSE
	windowsNotAvailable = syscall.Errno(10049) // WSAEADDRNOTAVAIL
)

func portIsTaken(err error) bool {
	return errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, windowsInUse)
}

// IsForeignAddress reports whether listening has failed because the machine does not have the address.
func IsForeignAddress(err error) bool {
	return errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, windowsNotAvailable)
}
