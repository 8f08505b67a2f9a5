// Command roots writes the files of the three container images as small.tar, cassandra.tar and bitnami.tar. The Dockerfile runs it in the
// folder packaging, with a program that was built for the same machine.
//
//	go run ./roots PROGRAM OUT
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/helenusdb/helenus/packaging/internal/archive"
	"github.com/helenusdb/helenus/packaging/internal/command"
	"github.com/helenusdb/helenus/packaging/internal/licences"
	"github.com/helenusdb/helenus/packaging/internal/rootfs"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: roots PROGRAM OUT")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "roots:", err)
		os.Exit(1)
	}
}

func run(program, out string) error {
	stock, err := command.Output("", nil, program, "settings", "--yaml")
	if err != nil {
		return err
	}
	s := rootfs.Source{Clone: "..", Program: program}
	if s.Licences, err = licences.Collect(s.Clone, []string{"linux/" + runtime.GOARCH}); err != nil {
		return err
	}
	for kind, files := range map[string]func() ([]archive.Entry, error){
		"small":     func() ([]archive.Entry, error) { return s.Small(runtime.GOARCH) },
		"cassandra": func() ([]archive.Entry, error) { return s.Official(stock) },
		"bitnami":   func() ([]archive.Entry, error) { return s.Bitnami(stock) },
	} {
		list, err := files()
		if err != nil {
			return err
		}
		f, err := os.Create(filepath.Join(out, kind+".tar"))
		if err != nil {
			return err
		}
		if err := errors.Join(archive.Packer{Time: time.Now().Truncate(time.Second)}.Tar(f, list), f.Close()); err != nil {
			return err
		}
	}
	return nil
}
