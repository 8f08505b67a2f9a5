//go:build !linux

package main

import (
	"os/exec"
	"syscall"
)

func endWithParent() *syscall.SysProcAttr { return nil }

func startDrowsy(cmd *exec.Cmd) error { return cmd.Start() }
