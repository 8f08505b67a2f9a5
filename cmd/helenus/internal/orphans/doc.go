// Package orphans does the duty of a container's first process. The kernel makes that process the parent of every process whose own parent
// has ended. Unless it waits for these orphans, they stay as zombies, until the container can start no more processes.
//
// Waiting for any child would steal the exit statuses for which package os/exec waits. But Linux knows which thread is the parent of a
// process, and gives orphans to the main thread. So the main thread starts no process, and waits only for its own children. The main thread
// also inherits the children of a thread that ends, so no goroutine of the program may end while it is locked to its thread.
package orphans
