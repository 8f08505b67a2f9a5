package main

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"

	"github.com/helenusdb/helenus/packaging/internal/archive"
)

// archive packs the program, README and licences. Windows gets a .zip. Other systems get a .tar.gz that also has the
// links cassandra, cqlsh and nodetool.
func (r *release) archive(goos, arch, binary string) error {
	program, err := os.ReadFile(binary)
	if err != nil {
		return err
	}
	folder := fmt.Sprintf("helenus-%s-%s-%s", r.version, goos, arch)
	list := []archive.Entry{{Name: filepath.Base(binary), Mode: 0o755, Data: program}, {Name: "THIRD-PARTY-LICENSES", Mode: 0o644, Data: r.licences}}
	for _, name := range []string{"LICENSE", "NOTICE", "README.md"} {
		text, err := os.ReadFile(filepath.Join(r.root, name))
		if err != nil {
			return err
		}
		list = append(list, archive.Entry{Name: name, Mode: 0o644, Data: text})
	}
	write, ext := r.packer().Zip, ".zip"
	if goos != "windows" {
		write, ext = r.packer().TarGz, ".tar.gz"
		list = append(list, archive.Entry{Name: "cassandra", Link: "helenus"}, archive.Entry{Name: "cqlsh", Link: "helenus"}, archive.Entry{Name: "nodetool", Link: "helenus"})
	}
	for i := range list {
		list[i].Name = path.Join(folder, list[i].Name)
	}
	f, err := r.create(folder + ext)
	if err != nil {
		return err
	}
	return errors.Join(write(f, list), f.Close())
}
