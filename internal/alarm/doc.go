// Package alarm has a timer that is cheap to set and stop in a process that is mostly asleep.
//
// A Go timer that is due before all others wakes the thread that polls the sockets, so that this thread can shorten its sleep. The thread
// often wakes again when the timer would have fired. An Alarm is a timer of the kernel, which wakes nobody until it fires. It follows the
// real clock, and so cannot be used in virtual time.
package alarm
