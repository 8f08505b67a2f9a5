package auth

import "errors"

// ErrUnchecked is the cause of a login that has failed before its credentials were checked, so that it may succeed later.
var ErrUnchecked = errors.New("the credentials were not checked")

// unchecked returns Cassandra's answer to a login whose role cannot be read. It has the code of a wrong password.
func unchecked(reason error) error {
	return credentials("Unable to perform authentication: " + reason.Error()).Because(ErrUnchecked)
}
