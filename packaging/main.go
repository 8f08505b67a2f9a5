// Command packaging makes what users install: archives, Linux packages, a container image, a Helm chart, and the packages for Python,
// Node.js and Java, with the licences of all that is in them.
//
//	go run . OUT [OS/ARCH ...]
//
// It is a separate module, so that other builds do not need its dependencies. It builds from a clone of HEAD and uses
// the commit's time. Uncommitted changes are left out, and the same commit with the same packages of Debian and the
// same gzip gives the same files.
package main

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/helenusdb/helenus/packaging/internal/archive"
	"github.com/helenusdb/helenus/packaging/internal/command"
	"github.com/helenusdb/helenus/packaging/internal/languages"
	"github.com/helenusdb/helenus/packaging/internal/licences"
)

// targets are the systems that a release is for.
var targets = []string{
	"linux/amd64", "linux/arm64", "darwin/amd64", "darwin/arm64", "windows/amd64", "windows/arm64", "freebsd/amd64", "freebsd/arm64",
}

// release is a release under construction.
type release struct {
	root, out string // the clone and the output folder
	version   string
	time      time.Time
	licences  []byte // the texts of all modules in the program
	made      []string
	languages *languages.Builder
}

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: packaging OUT [OS/ARCH ...]")
		os.Exit(2)
	}
	if err := run(os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, "packaging:", err)
		os.Exit(1)
	}
}

func run(out string, chosen []string) error {
	if len(chosen) == 0 {
		chosen = targets
	}
	for _, t := range chosen {
		if !slices.Contains(targets, t) {
			return fmt.Errorf("unknown target %s: choose from %s", t, strings.Join(targets, ", "))
		}
	}
	clone, err := os.MkdirTemp("", "helenus-source-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(clone)
	r, err := begin(clone, out)
	if err != nil {
		return err
	}
	if r.licences, err = licences.Collect(r.root, chosen); err != nil {
		return err
	}
	r.languages = &languages.Builder{Root: r.root, Version: r.version, Licences: r.licences, Packer: r.packer(), Create: r.create}
	r.languages.FindJava(os.Stdout)
	for _, t := range chosen {
		goos, arch, _ := strings.Cut(t, "/")
		if err := r.make(goos, arch); err != nil {
			return fmt.Errorf("%s: %w", t, err)
		}
	}
	if err := r.languages.Finish(); err != nil {
		return err
	}
	if err := r.chart(); err != nil {
		return err
	}
	return r.finish()
}

var versionConst = regexp.MustCompile(`(?m)^const version = "(.+)"$`)

// begin clones the repository, reads the version and prepares the output folder.
func begin(clone, out string) (*release, error) {
	top, err := command.Output("", nil, "git", "rev-parse", "--show-toplevel")
	if err != nil {
		return nil, err
	}
	if _, err := command.Output("", nil, "git", "clone", "--quiet", "--shared", strings.TrimSpace(top), clone); err != nil {
		return nil, err
	}
	r := &release{root: clone, out: out}
	source, err := os.ReadFile(filepath.Join(r.root, "cmd", "helenus", "version.go"))
	if err != nil {
		return nil, err
	}
	m := versionConst.FindSubmatch(source)
	if m == nil {
		return nil, fmt.Errorf("cmd/helenus/version.go names no version")
	}
	r.version = string(m[1])
	seconds, err := command.Output(r.root, nil, "git", "log", "-1", "--format=%ct")
	if err != nil {
		return nil, err
	}
	n, err := strconv.ParseInt(strings.TrimSpace(seconds), 10, 64)
	if err != nil {
		return nil, err
	}
	r.time = time.Unix(n, 0).UTC()
	return r, prepare(out)
}

// releaseFile matches the names of the files that a release consists of.
var releaseFile = regexp.MustCompile(`^(SHA256SUMS|helenus[-_][0-9].*\.(tar|tar\.gz|tgz|zip|deb|rpm|whl|jar))$`)

// prepare creates the output folder and removes an earlier release from it. It refuses a folder with other files.
func prepare(out string) error {
	if err := os.MkdirAll(out, 0o755); err != nil {
		return err
	}
	entries, err := os.ReadDir(out)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !releaseFile.MatchString(e.Name()) {
			return fmt.Errorf("%s holds %s, which is not part of a release: give a new or empty folder", out, e.Name())
		}
	}
	for _, e := range entries {
		if err := os.Remove(filepath.Join(out, e.Name())); err != nil {
			return err
		}
	}
	return nil
}

// make builds the program and all its packages for one system.
func (r *release) make(goos, arch string) error {
	work, err := os.MkdirTemp("", "helenus-release-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	binary := filepath.Join(work, "helenus")
	if goos == "windows" {
		binary += ".exe"
	}
	// Time zones are built in: neither Windows nor the image has them.
	if _, err := command.Output(r.root, []string{"CGO_ENABLED=0", "GOOS=" + goos, "GOARCH=" + arch}, "go", "build", "-trimpath", "-buildvcs=true",
		"-pgo", "packaging/release.pgo", "-tags", "timetzdata", "-ldflags", "-s -w", "-o", binary, "./cmd/helenus"); err != nil {
		return err
	}
	if err := r.archive(goos, arch, binary); err != nil {
		return err
	}
	if err := r.languages.Add(languages.Platform{OS: goos, Arch: arch}, binary); err != nil {
		return err
	}
	if goos != "linux" {
		return nil
	}
	for _, format := range []string{"deb", "rpm"} {
		if err := r.pack(format, arch, binary); err != nil {
			return fmt.Errorf("%s: %w", format, err)
		}
	}
	return r.image(arch, binary)
}

// packer returns the writer of the release's archives.
func (r *release) packer() archive.Packer { return archive.Packer{Time: r.time} }

// create begins a file of the release.
func (r *release) create(name string) (*os.File, error) {
	r.made = append(r.made, name)
	return os.Create(filepath.Join(r.out, name))
}

// finish writes the checksums and shows what was made.
func (r *release) finish() error {
	var sums strings.Builder
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	for _, name := range r.made {
		f, err := os.Open(filepath.Join(r.out, name))
		if err != nil {
			return err
		}
		h := sha256.New()
		n, err := io.Copy(h, f)
		if err != nil {
			return err
		}
		if err := f.Close(); err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%s  %s\n", hex.EncodeToString(h.Sum(nil)), name)
		fmt.Fprintf(w, "%.1f MB\t  %s\n", float64(n)/1e6, name)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(r.out, "SHA256SUMS"), []byte(sums.String()), 0o644)
}
