//go:build !linux

package start

// WithDefaultPorts runs the tests and returns their exit code. Only Linux can give them a network of their own.
func WithDefaultPorts(tests func() int) int { return tests() }
