//go:build !unix

package startcmd

import "syscall"

func ownSession() *syscall.SysProcAttr { return nil }
