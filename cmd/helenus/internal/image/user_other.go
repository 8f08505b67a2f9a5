//go:build !linux

package image

import "log/slog"

// The functions in this file are needed only in the container images, which run on Linux.

func becomeUser(string, []string, *slog.Logger) error { return nil }

// AsRoot calls f.
func AsRoot(f func() error) error { return f() }

// Strangers returns nil.
func (Kind) Strangers() ([]string, error) { return nil, nil }

// HandOver does nothing.
func (Kind) HandOver(func() error, *slog.Logger) error { return nil }
