//go:build !unix

package main

import (
	"errors"
	"os"
	"time"
)

// freeze fails, because only Unix has a signal that stops a process.
func freeze(*os.Process, time.Duration) error { return errors.ErrUnsupported }
