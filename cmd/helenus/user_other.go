//go:build !unix

package main

import (
	"log/slog"
	"syscall"

	"github.com/helenusdb/helenus/storage/vfs"
)

// becomeUser does nothing on this platform. It is needed only in the container image, which runs on Linux.
func becomeUser(string, []string, *slog.Logger) error { return nil }

// ownersFS returns the plain file system, because on this platform there is no file owner to set.
func ownersFS(string) vfs.FS { return vfs.OS{} }

func ownSession() *syscall.SysProcAttr { return nil }
