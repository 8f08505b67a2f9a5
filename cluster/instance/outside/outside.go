// Package outside tells two reasons for a failed start apart. A mistake in the settings stays until somebody corrects it. A file, a name or
// a service outside of the node may only be late, as when a machine boots, so a supervisor should try the start again.
package outside

import (
	"errors"
	"io/fs"
	"net"
)

type lateError struct{ error }

func (e lateError) Unwrap() error { return e.error }

// Late marks an error, which may be nil, as one that can pass without a change of the settings.
func Late(err error) error {
	if err == nil {
		return nil
	}
	return lateError{err}
}

// IsLate reports whether Late has marked an error, or whether a file or a socket could not be opened.
func IsLate(err error) bool {
	_, marked := errors.AsType[lateError](err)
	_, file := errors.AsType[*fs.PathError](err)
	_, socket := errors.AsType[*net.OpError](err)
	_, misspelt := errors.AsType[*net.AddrError](err)
	return marked || file || socket && !misspelt
}
