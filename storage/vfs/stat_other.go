//go:build unix && !linux

package vfs

func quickStat(fd int) (fileStamp, error) { return stat(fd) }
