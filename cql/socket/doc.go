// Package socket reads and writes TCP connections without telling Go's scheduler of each system call.
//
// Go's sockets never block, but package net treats each call as if it might. That wakes the runtime's monitor thread,
// which then polls every 20 µs and hands processors to other threads. On a ring this takes about a tenth of the time.
//
// A connection that always has data also takes turns with the others.
package socket
