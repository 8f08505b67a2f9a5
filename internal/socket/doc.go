// Package socket reads and writes TCP connections with raw system calls, which bypass Go's scheduler.
//
// Go's sockets never block, but package net treats each system call as if it might. That wakes the runtime's monitor thread, which then
// polls every 20 µs and hands processors to other threads. On the nodes of a cluster, this overhead takes about a tenth of the time.
//
// The package also keeps a busy connection from starving the others: such a connection yields from time to time.
package socket
