// Package languages builds the packages for Python, Node.js and Java from the folders python, node and java of packaging. It writes the
// archives itself, so that one machine can build them for all platforms, and so that the same inputs give the same bytes.
package languages

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/helenusdb/helenus/packaging/internal/archive"
)

// Platform is an operating system and a processor, as Go names them.
type Platform struct{ OS, Arch string }

func (p Platform) String() string { return p.OS + "-" + p.Arch }

// program returns the archive entry of the platform's program in the given folder.
func (p Platform) program(folder string, data []byte) archive.Entry {
	e := archive.Entry{Name: folder + "helenus", Mode: 0o755, Data: data}
	if p.OS == "windows" {
		e.Name += ".exe"
	}
	return e
}

// Builder builds the packages. Call FindJava, then Add for each platform, and then Finish.
type Builder struct {
	// Root is the top folder of the repository.
	Root    string
	Version string
	// Licences holds the licences of the modules in the program. It may be nil for packages that stay on this machine.
	Licences []byte
	Packer   archive.Packer
	// Create creates the output file with the given name.
	Create func(name string) (*os.File, error)

	hasJava   bool
	platforms []Platform
	programs  [][]byte // in the order of the platforms
}

// Add builds the wheel and the jar that carry the program for one platform.
func (b *Builder) Add(p Platform, programPath string) error {
	program, err := os.ReadFile(programPath)
	if err != nil {
		return err
	}
	b.platforms, b.programs = append(b.platforms, p), append(b.programs, program)
	return errors.Join(b.platformWheel(p, program), b.platformJar(p, program))
}

// Finish builds the packages that depend on the whole list of platforms.
func (b *Builder) Finish() error {
	return errors.Join(b.fallbackWheel(), b.allNPM(), b.mainJar())
}

// write creates an archive whose name is the project's name and version, followed by suffix.
func (b *Builder) write(suffix string, pack func(io.Writer, []archive.Entry) error, list []archive.Entry) error {
	f, err := b.Create(b.fileName(suffix))
	if err != nil {
		return err
	}
	return errors.Join(pack(f, list), f.Close())
}

func (b *Builder) fileName(suffix string) string { return "helenus-" + b.Version + suffix }

func file(name string, data []byte) archive.Entry {
	return archive.Entry{Name: name, Mode: 0o644, Data: data}
}

// readFiles returns the files of dir that match the patterns, with prefix before their names. Each pattern must match a file.
func readFiles(dir, prefix string, patterns ...string) (list []archive.Entry, err error) {
	for _, pattern := range patterns {
		names, err := fs.Glob(os.DirFS(dir), pattern)
		if err != nil || len(names) == 0 {
			return nil, errors.Join(err, fmt.Errorf("%s has no file %s", dir, pattern))
		}
		for _, name := range names {
			data, err := os.ReadFile(filepath.Join(dir, name))
			if err != nil {
				return nil, err
			}
			list = append(list, file(prefix+name, data))
		}
	}
	return list, nil
}

// sources reads files from the folder of a language as readFiles does, and fills in the version.
func (b *Builder) sources(language, prefix string, patterns ...string) ([]archive.Entry, error) {
	list, err := readFiles(filepath.Join(b.Root, "packaging", language), prefix, patterns...)
	for i := range list {
		list[i].Data = bytes.ReplaceAll(list[i].Data, []byte("@VERSION@"), []byte(b.Version))
	}
	return list, err
}

// licences returns the licence files of a package, with prefix before their names.
func (b *Builder) licences(prefix string, hasProgram bool) ([]archive.Entry, error) {
	list, err := readFiles(b.Root, prefix, "LICENSE", "NOTICE")
	if hasProgram && b.Licences != nil {
		list = append(list, file(prefix+"THIRD-PARTY-LICENSES", b.Licences))
	}
	return list, err
}
