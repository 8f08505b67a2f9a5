package main

import (
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// endWithParent makes a node end when the generator is killed.
func endWithParent() *syscall.SysProcAttr { return &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} }

// startDrowsy starts a process whose timers may be a millisecond late. Go's monitor thread otherwise wakes every 20 µs
// after each piece of work, which is a large part of what a nearly idle node costs.
func startDrowsy(cmd *exec.Cmd) error {
	runtime.LockOSThread() // a process inherits the slack of the thread that starts it
	defer runtime.UnlockOSThread()
	_, _, _ = syscall.Syscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(time.Millisecond), 0)
	return cmd.Start()
}
