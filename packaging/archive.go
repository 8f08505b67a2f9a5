package main

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"time"
)

// entry is a file, a folder or a link in an archive.
type entry struct {
	name  string // with slashes; a folder ends in one
	mode  int64
	data  []byte
	link  string // what a link points to
	owner int    // user and group
}

// archive packs the program, README and licences. Windows gets a .zip. Other systems get a .tar.gz that also has the
// links cassandra, cqlsh and nodetool.
func (r *release) archive(goos, arch, binary string) error {
	program, err := os.ReadFile(binary)
	if err != nil {
		return err
	}
	folder := fmt.Sprintf("helenus-%s-%s-%s", r.version, goos, arch)
	list := []entry{{name: filepath.Base(binary), mode: 0o755, data: program}, {name: "THIRD-PARTY-LICENSES", mode: 0o644, data: r.licences}}
	for _, name := range []string{"LICENSE", "NOTICE", "README.md"} {
		text, err := os.ReadFile(filepath.Join(r.root, name))
		if err != nil {
			return err
		}
		list = append(list, entry{name: name, mode: 0o644, data: text})
	}
	write, ext := writeZip, ".zip"
	if goos != "windows" {
		write, ext = writeTarGz, ".tar.gz"
		list = append(list, entry{name: "cassandra", link: "helenus"}, entry{name: "cqlsh", link: "helenus"}, entry{name: "nodetool", link: "helenus"})
	}
	for i := range list {
		list[i].name = path.Join(folder, list[i].name)
	}
	f, err := r.create(folder + ext)
	if err != nil {
		return err
	}
	return errors.Join(write(f, list, r.time), f.Close())
}

func writeTarGz(w io.Writer, list []entry, at time.Time) error {
	z, err := gzip.NewWriterLevel(w, gzip.BestCompression)
	if err != nil {
		return err
	}
	return errors.Join(writeTar(z, list, at), z.Close())
}

func writeTar(w io.Writer, list []entry, at time.Time) error {
	t := tar.NewWriter(w)
	for _, e := range list {
		h := &tar.Header{Name: e.name, Mode: e.mode, Size: int64(len(e.data)), ModTime: at, Uid: e.owner, Gid: e.owner, Typeflag: tar.TypeReg, Format: tar.FormatPAX}
		switch {
		case e.link != "":
			h.Typeflag, h.Linkname, h.Mode = tar.TypeSymlink, e.link, 0o777
		case e.name[len(e.name)-1] == '/':
			h.Typeflag = tar.TypeDir
		}
		if err := t.WriteHeader(h); err != nil {
			return err
		}
		if _, err := t.Write(e.data); err != nil {
			return err
		}
	}
	return t.Close()
}

func writeZip(w io.Writer, list []entry, at time.Time) error {
	z := zip.NewWriter(w)
	for _, e := range list {
		h := &zip.FileHeader{Name: e.name, Method: zip.Deflate, Modified: at}
		h.SetMode(fs.FileMode(e.mode))
		f, err := z.CreateHeader(h)
		if err != nil {
			return err
		}
		if _, err := f.Write(e.data); err != nil {
			return err
		}
	}
	return z.Close()
}
