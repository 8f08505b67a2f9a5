//go:build !linux

package main

import (
	"os"
	"time"
)

func resources(*os.ProcessState) string { return "" }

func processorTime(int) time.Duration { return 0 }
