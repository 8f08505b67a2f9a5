package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/helenusdb/helenus/packaging/internal/archive"
)

// chart packs the Helm chart as helm package does.
func (r *release) chart() error {
	source := os.DirFS(filepath.Join(r.root, "docs", "chart"))
	var list []archive.Entry
	err := fs.WalkDir(source, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := fs.ReadFile(source, name)
		if versions := fmt.Appendf(nil, "\nversion: %s\nappVersion: %[1]s\n", r.version); name == "Chart.yaml" && !bytes.Contains(data, versions) {
			return fmt.Errorf("docs/chart/Chart.yaml must have the version %s", r.version)
		}
		list = append(list, archive.Entry{Name: "helenus/" + name, Mode: 0o644, Data: data})
		return err
	})
	if err != nil {
		return err
	}
	f, err := r.create("helenus-" + r.version + ".tgz")
	if err != nil {
		return err
	}
	return errors.Join(r.packer().TarGz(f, list), f.Close())
}
