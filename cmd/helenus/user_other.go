//go:build !unix

package main

import (
	"log/slog"
	"syscall"

	"github.com/helenusdb/helenus/storage/vfs"
)

// becomeUser does nothing: containers of Cassandra's image run on Linux.
func becomeUser(string, []string, *slog.Logger) error { return nil }

// ownersFS is the file system of the operating system: files there do not belong to one user.
func ownersFS(string) vfs.FS { return vfs.OS{} }

func ownSession() *syscall.SysProcAttr { return nil }
