//go:build !linux

package logfolder

import "time"

// birth returns the zero time, which says that it is unknown when a file was created.
func birth(string) time.Time { return time.Time{} }
