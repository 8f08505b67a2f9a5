//go:build unix

package startcmd

import "syscall"

// ownSession returns the attributes that start a process in a new session, so that the terminal's signals do not reach it.
func ownSession() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }
