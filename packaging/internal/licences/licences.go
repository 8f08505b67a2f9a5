// Package licences gathers the licences of all that is linked into the program.
package licences

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/packaging/internal/command"
)

// licenceFile matches the names of licence files.
var licenceFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents|unlicen[cs]e)([.-].*)?$`)

// Collect returns the licences of Go and of all modules linked for the given systems. It includes licence files
// in the parent folders of each used package. A module without a licence is an error.
func Collect(root string, systems []string) ([]byte, error) {
	files := map[string][]string{} // by "module version"
	for _, t := range systems {
		goos, arch, _ := strings.Cut(t, "/")
		list, err := command.Output(root, []string{"CGO_ENABLED=0", "GOOS=" + goos, "GOARCH=" + arch}, "go", "list", "-deps",
			"-f", "{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}\t{{.Dir}}\t{{$.Dir}}{{end}}{{end}}", "./cmd/helenus")
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(list) {
			f := strings.Split(strings.TrimSpace(line), "\t")
			if len(f) != 3 {
				continue
			}
			for dir := f[2]; ; dir = filepath.Dir(dir) {
				found, err := licencesIn(dir)
				if err != nil {
					return nil, err
				}
				for _, path := range found {
					if !slices.Contains(files[f[0]], path) {
						files[f[0]] = append(files[f[0]], path)
					}
				}
				if dir == f[1] {
					if len(files[f[0]]) == 0 {
						return nil, fmt.Errorf("the module %s has no licence", f[0])
					}
					break
				}
			}
		}
	}
	goroot, err := command.Output(root, nil, "go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	own, err := licencesIn(strings.TrimSpace(goroot))
	if err != nil || len(own) == 0 {
		return nil, fmt.Errorf("the licence of Go is not in %s: %w", strings.TrimSpace(goroot), err)
	}
	files["The Go standard library"] = own
	files["The libraries of the web console"] = []string{filepath.Join(root, "cluster/instance/console/dist/LICENSES.txt")}
	files["The stop words and ASCII forms of indexes"] = []string{filepath.Join(root, "cql/internal/lexicon/data/LICENSES.txt")}
	var b bytes.Buffer
	b.WriteString("Helenus contains these modules. Each stands under its own terms, which follow.\n\n")
	names := make([]string, 0, len(files))
	for name := range files {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		fmt.Fprintf(&b, "  %s\n", name)
	}
	for _, name := range names {
		for _, path := range files[name] {
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			fmt.Fprintf(&b, "\n%s\n%s: %s\n\n%s\n", strings.Repeat("=", 80), name, filepath.Base(path), bytes.TrimSpace(text))
		}
	}
	return b.Bytes(), nil
}

// licencesIn returns the licence files in a folder.
func licencesIn(dir string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if !e.IsDir() && licenceFile.MatchString(e.Name()) && filepath.Ext(e.Name()) != ".go" {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths, err
}
