package main

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/signal"
	"runtime/pprof"
	"slices"
	"strings"
	"syscall"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
)

// entryFlag is the flag that tells `helenus cassandra` that it runs the node of a container image.
const entryFlag = "as-entry-point"

// cassandra runs the program of that name. In a container image, it first gives the node the image's defaults.
func cassandra(args []string) int {
	kind := image.Current()
	if kind == "" && !image.ViaEntryPoint() || slices.Contains(args, "-v") {
		return run(append([]string{"cassandra"}, args...))
	}
	args = append([]string{"cassandra", "--" + entryFlag}, args...)
	if kind.Traits().HasModel {
		defer outliveQuit()()
	}
	if err := cmp.Or(kind, image.Small).Enter(slog.New(instance.NewLogHandler(logOutput(kind)))); err != nil {
		fmt.Fprintf(os.Stderr, "helenus: %v%s\n", err, containerAdvice(args, err))
		return 1
	}
	return run(args)
}

// logOutput returns where a node logs. Scripts search the stdout of Cassandra's images.
func logOutput(kind image.Kind) *os.File {
	if kind.Traits().HasModel {
		return os.Stdout
	}
	return os.Stderr
}

// outliveQuit makes the process print its stacks and go on after SIGQUIT, as a JVM does, until the result is called.
func outliveQuit() (stop func()) {
	quit := make(chan os.Signal, 1)
	signal.Notify(quit, syscall.SIGQUIT)
	go func() {
		for range quit {
			_ = pprof.Lookup("goroutine").WriteTo(os.Stdout, 2) // nobody may be reading
		}
	}()
	return func() {
		signal.Stop(quit)
		close(quit)
	}
}

// containerAdvice returns the remedy for an error that the hardening of a container causes, as a text to append to the error. It returns
// "" for other errors, and unless the arguments are those that the entry point passes on.
func containerAdvice(args []string, err error) string {
	file, ok := errors.AsType[*fs.PathError](err)
	switch {
	case !ok || !slices.Contains(args, "--"+entryFlag):
	case errors.Is(file, syscall.EROFS) && strings.HasPrefix(file.Path, os.TempDir()):
		return fmt.Sprintf(". Mount a tmpfs at %s, or set TMPDIR to a folder that can be written", os.TempDir())
	case errors.Is(file, syscall.EROFS):
		return ". Mount a volume there that can be written"
	case errors.Is(file, fs.ErrPermission):
		return fmt.Sprintf(". The node runs with uid %d and gid %d: give one of them access, or start the container with --user and the "+
			"owner's uid", os.Getuid(), os.Getgid())
	}
	return ""
}
