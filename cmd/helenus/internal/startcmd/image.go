package startcmd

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
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
)

// EntryFlag is the flag that tells `helenus cassandra` that it runs the node of a container image.
const EntryFlag = "as-entry-point"

// RunAsCassandra runs the program of that name, through the function "run", which takes the arguments of helenus.
// In a container image, it first gives the node the image's defaults.
func RunAsCassandra(args []string, run func([]string) int) int {
	kind := image.Current()
	if kind == "" && !image.ViaEntryPoint() || slices.Contains(args, "-v") {
		return run(append([]string{"cassandra"}, args...))
	}
	args = append([]string{"cassandra", "--" + EntryFlag}, args...)
	log := slog.New(instance.NewLogHandler(logOutput(kind)))
	if kind.Traits().HasModel {
		defer outliveQuit()()
		args = withoutStrayOptions(args, log)
	}
	if err := cmp.Or(kind, image.Small).Enter(log); err != nil {
		fmt.Fprintf(os.Stderr, "helenus: %v%s\n", err, ContainerAdvice(args, err))
		return 1
	}
	return run(args)
}

// withoutStrayOptions returns the arguments of `helenus cassandra` without those of dropStrayOptions, and warns of each.
func withoutStrayOptions(args []string, log *slog.Logger) []string {
	cmd := CassandraCommand("")
	cmd.InitDefaultHelpFlag()
	kept, dropped := dropStrayOptions(cmd.Flags(), args)
	for _, option := range dropped {
		log.Warn("The option " + option + " is unknown, and has no effect")
	}
	return kept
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

// ContainerAdvice returns the remedy for an error that the hardening of a container causes, as a text to append to the error. It returns
// "" for other errors, and unless the arguments are those that the entry point passes on.
func ContainerAdvice(args []string, err error) string {
	file, ok := errors.AsType[*fs.PathError](err)
	switch {
	case !ok || !slices.Contains(args, "--"+EntryFlag):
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

// ContainerSettings returns the settings of the container's node, and the path of their file.
func ContainerSettings(kind image.Kind) (cfg *config.Config, file string, err error) {
	quiet := slog.New(slog.DiscardHandler)
	for name, value := range kind.Environment("/", quiet) {
		if err := os.Setenv(name, value); err != nil {
			return nil, "", err
		}
		defer func() { _ = os.Unsetenv(name) }() // the tool would warn of the variable
	}
	f := &Flags{image: kind}
	cmd := NodeCommand(f)
	if err := f.likeCassandra(cmd.Flags()); err != nil {
		return nil, "", err
	}
	cfg, err = FinalConfig(cmd, f, quiet)
	return cfg, f.ConfigFile, err
}
