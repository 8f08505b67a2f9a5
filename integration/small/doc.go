// Package small tests nodes in small containers, and the cost of large values: see `make small` and `make bench-values`.
//
// The tests need Linux and unshare, but no container engine. Each process is shown a memory limit where it would find it in a container,
// and the tests watch its anonymous memory. The kernel cannot reclaim that memory, so above a real limit it would kill a process.
package small
