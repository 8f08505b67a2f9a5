//go:build !linux

package orphans

// CollectDuring runs the program and returns its exit code. Only on Linux is it the first process of a container.
func CollectDuring(program func() int) int { return program() }
