package cli

import (
	"os"
	"os/signal"
	"syscall"
)

// The program exits with ExitUsage if it cannot understand its command line, and with ExitConfig if it refuses its configuration. A
// supervisor should not repeat those. It should repeat after ExitLate, which says that something which the settings name is not there now.
const (
	ExitUsage  = 2
	ExitLate   = 75
	ExitConfig = 78
)

// ExitPartial is the exit code of a backup or a load that is finished, but lacks data. Repeating it at once would not help.
const ExitPartial = 3

// ExitCode is an error that ends the program without a further message.
type ExitCode int

// Error implements error.
func (ExitCode) Error() string { return "exit" }

// Endings returns the signals that cause a clean shutdown. They include SIGHUP, unless nohup made the process ignore
// it.
func Endings() []os.Signal {
	all := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		all = append(all, syscall.SIGHUP)
	}
	return all
}
