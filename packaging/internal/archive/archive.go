// Package archive writes tar and zip archives whose bytes depend only on their entries and on a given time.
package archive

import (
	"archive/tar"
	"archive/zip"
	"compress/flate"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"time"
)

// Entry is a file, a folder or a link in an archive.
type Entry struct {
	Name  string // with slashes; a folder ends in one
	Mode  int64
	Data  []byte
	Link  string // what a link points to
	Owner int    // user and group
}

// Packer writes archives.
type Packer struct {
	// Time is the modification time of all entries.
	Time time.Time
	// Quick skips the compression, for archives that stay on this machine.
	Quick bool
}

// TarGz writes a compressed tar archive.
func (p Packer) TarGz(w io.Writer, list []Entry) error {
	level := gzip.BestCompression
	if p.Quick {
		level = gzip.NoCompression
	}
	z, err := gzip.NewWriterLevel(w, level)
	if err != nil {
		return err
	}
	return errors.Join(p.Tar(z, list), z.Close())
}

// Tar writes a tar archive.
func (p Packer) Tar(w io.Writer, list []Entry) error {
	t := tar.NewWriter(w)
	for _, e := range list {
		h := &tar.Header{Name: e.Name, Mode: e.Mode, Size: int64(len(e.Data)), ModTime: p.Time, Uid: e.Owner, Gid: e.Owner, Typeflag: tar.TypeReg, Format: tar.FormatPAX}
		switch {
		case e.Link != "":
			h.Typeflag, h.Linkname, h.Mode = tar.TypeSymlink, e.Link, 0o777
		case e.Name[len(e.Name)-1] == '/':
			h.Typeflag = tar.TypeDir
		}
		if err := t.WriteHeader(h); err != nil {
			return err
		}
		if _, err := t.Write(e.Data); err != nil {
			return err
		}
	}
	return t.Close()
}

// Zip writes a zip archive, which can hold only files.
func (p Packer) Zip(w io.Writer, list []Entry) error {
	z := zip.NewWriter(w)
	if p.Quick {
		z.RegisterCompressor(zip.Deflate, func(w io.Writer) (io.WriteCloser, error) { return flate.NewWriter(w, flate.NoCompression) })
	}
	for _, e := range list {
		h := &zip.FileHeader{Name: e.Name, Method: zip.Deflate, Modified: p.Time}
		h.SetMode(fs.FileMode(e.Mode))
		f, err := z.CreateHeader(h)
		if err != nil {
			return err
		}
		if _, err := f.Write(e.Data); err != nil {
			return err
		}
	}
	return z.Close()
}
