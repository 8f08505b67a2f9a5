// Command local builds the packages for Python, Node.js and Java around a program that was built for this machine. Unlike a release, it
// takes the sources from the working tree, and needs only seconds. Run it in the folder packaging.
//
//	go run ./local [-wheel] PROGRAM OUT
package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"time"

	"github.com/helenusdb/helenus/packaging/internal/archive"
	"github.com/helenusdb/helenus/packaging/internal/languages"
)

func main() {
	onlyWheel := flag.Bool("wheel", false, "build only the wheel")
	if flag.Parse(); flag.NArg() != 2 {
		fmt.Fprintln(os.Stderr, "usage: local [-wheel] PROGRAM OUT")
		os.Exit(2)
	}
	if err := run(flag.Arg(0), flag.Arg(1), *onlyWheel); err != nil {
		fmt.Fprintln(os.Stderr, "local:", err)
		os.Exit(1)
	}
}

func run(program, out string, onlyWheel bool) error {
	// With a fixed time, the same sources give the same files, so the checksums in a user's lock file stay valid.
	b := &languages.Builder{Root: "..", Packer: archive.Packer{Time: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC), Quick: true}}
	b.Create = func(name string) (*os.File, error) { return os.Create(filepath.Join(out, name)) }
	line, err := exec.Command(program, "--version").Output()
	if err == nil {
		_, err = fmt.Sscanf(string(line), "Helenus %s", &b.Version)
	}
	if err != nil {
		return fmt.Errorf("%s --version: %w", program, err)
	}
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	here := languages.Platform{OS: runtime.GOOS, Arch: runtime.GOARCH}
	if onlyWheel {
		return b.OwnWheel(here, program)
	}
	b.FindJava(os.Stdout)
	if err := b.Add(here, program); err != nil {
		return err
	}
	return b.Finish()
}
