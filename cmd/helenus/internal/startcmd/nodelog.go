package startcmd

import (
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/logqueue"
)

// openLog returns a logger that writes to out, and that the reader of out can neither stall nor end. Unless dir is "", the logger also
// writes to system.log in that folder. The caller passes the error that has stopped the node, or nil, to "end", which logs it to the file.
func openLog(out io.Writer, dir string) (log *slog.Logger, end func(error)) {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // unlike signal.Ignore, this does not pass on to scripts
	queue := logqueue.New(out, instance.NewLogHandler)
	log, end = slog.New(instance.NewLogHandler(queue)), func(error) { queue.Close() }
	if dir == "" {
		return log, end
	}
	file, err := instance.OpenLogFile(dir)
	if err != nil {
		log.Warn("There is no system.log", slog.String("error", err.Error()))
		return log, end
	}
	fileQueue := logqueue.New(file, instance.NewLogHandler)
	return slog.New(instance.NewLogHandler(queue, fileQueue)), func(err error) {
		if err != nil {
			slog.New(instance.NewLogHandler(fileQueue)).Error(err.Error())
		}
		queue.Close()
		if fileQueue.Close() {
			_ = file.Close() // there is no log left to report the error in
		}
	}
}
