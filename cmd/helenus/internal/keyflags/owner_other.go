//go:build !unix

package keyflags

import "github.com/helenusdb/helenus/storage/vfs"

// ownersFS returns the plain file system, because on this platform there is no file owner to set.
func ownersFS(string) vfs.FS { return vfs.OS{} }
