// Package hugepage asks Linux to keep the heap and the code of a busy process in huge pages. A request touches many pages, and
// translating their addresses is a good part of its time, above all in a virtual machine.
//
// The package converts only ranges whose pages are nearly all resident already, and leaves no lasting advice with the kernel. So the process
// hardly grows, and the Go runtime can return memory as before.
package hugepage
