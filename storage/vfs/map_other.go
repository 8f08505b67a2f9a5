//go:build !unix

package vfs

import "errors"

// canMap is false, because Windows cannot delete or replace a file that is mapped.
const canMap = false

func mapFile(osFile, int) ([]byte, func(), error) { return nil, nil, errors.ErrUnsupported }

func watchFile(osFile) func() bool { return nil }

// PagesRead is 0, because nothing is mapped.
func PagesRead() int64 { return 0 }
