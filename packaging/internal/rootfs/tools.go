package rootfs

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/helenusdb/helenus/packaging/internal/archive"
	"github.com/helenusdb/helenus/packaging/internal/command"
)

// debianFiles are what the small image takes from Debian's packages: by package, the name there and the name in the image.
var debianFiles = []struct {
	name  string
	files [][2]string
}{
	{"base-files", [][2]string{
		{"common-licenses/GPL-2", "usr/share/common-licenses/GPL-2"}, {"common-licenses/GPL-3", "usr/share/common-licenses/GPL-3"},
		{"common-licenses/LGPL-2.1", "usr/share/common-licenses/LGPL-2.1"},
	}},
	{"bash-static", [][2]string{{"bin/bash-static", "usr/bin/bash"}, {"bash-static/copyright", "usr/share/doc/bash/copyright"}}},
	{"busybox-static", [][2]string{{"bin/busybox", "usr/bin/busybox"}, {"busybox-static/copyright", "usr/share/doc/busybox/copyright"}}},
}

// applets are the names under which the image offers busybox.
const applets = `[ awk base64 basename cat chgrp chmod chown clear cmp cp cut date dd df diff dirname du echo egrep env expr false fgrep find free
	getopt grep gunzip gzip head hostname id ip kill less ln ls md5sum mkdir mkfifo mktemp more mv netstat nproc nslookup od paste pidof ping printf ps pwd
	readlink realpath rm rmdir sed seq sha256sum sleep sort stat stty sync tac tail tar tee test timeout top touch tr true tty uname uniq vi watch wc wget
	which whoami xargs yes zcat`

const sourceOffer = `This image contains bash (GPL 3 or later) and busybox (GPL 2) as Debian built them, linked with the GNU C Library (LGPL 2.1 or
later). They are programs of their own, and no part of Helenus. The licences are in /usr/share/common-licenses.

%sDebian's archive and its snapshot service have the source packages of these versions. For three years after you got this image, the
Helenus authors also send them to anybody who asks at https://github.com/helenusdb/helenus/issues, at no more than the cost of copying.
`

// shellAndTools returns the image's shell and tools with their licences. It takes the packages from the folder
// RELEASE_DEBS, or else downloads them.
func shellAndTools(arch string) (list []archive.Entry, err error) {
	dir := os.Getenv("RELEASE_DEBS")
	if dir == "" {
		if dir, err = os.MkdirTemp("", "helenus-debs-"); err != nil {
			return nil, err
		}
		defer os.RemoveAll(dir)
		if err := download(dir, arch); err != nil {
			return nil, fmt.Errorf("the image needs Debian's apt-get, or RELEASE_DEBS with the packages: %w", err)
		}
	}
	var versions strings.Builder
	for _, p := range debianFiles {
		found, _ := filepath.Glob(filepath.Join(dir, p.name+"_*_"+arch+".deb"))
		if len(found) != 1 {
			return nil, fmt.Errorf("%s has %d packages %s for %s, not one", dir, len(found), p.name, arch)
		}
		files, err := extract(found[0], p.files)
		if err != nil {
			return nil, err
		}
		list = append(list, files...)
		if p.name != "base-files" {
			fields, err := command.Output("", nil, "dpkg-deb", "--field", found[0], "Package", "Version", "Source", "Built-Using")
			if err != nil {
				return nil, err
			}
			versions.WriteString(fields + "\n")
		}
	}
	for name := range strings.FieldsSeq(applets) {
		list = append(list, archive.Entry{Name: "usr/bin/" + name, Link: "busybox"})
	}
	// The sh of busybox would prefer its own nc to the one in PATH.
	return append(list, archive.Entry{Name: "usr/bin/sh", Link: "bash"},
		archive.Entry{Name: "usr/share/doc/helenus/SOURCES", Mode: 0o644, Data: fmt.Appendf(nil, sourceOffer, versions.String())}), nil
}

// download fetches the packages of an architecture from the machine's sources. Its lists stay in dir, so it needs no root.
func download(dir, arch string) error {
	if err := os.MkdirAll(filepath.Join(dir, "lists", "partial"), 0o755); err != nil {
		return err
	}
	apt := func(args ...string) error {
		_, err := command.Output(dir, nil, "apt-get", append([]string{"-o", "Dir::State::Lists=" + filepath.Join(dir, "lists"), "-o", "Dir::Cache=" + dir,
			"-o", "Dir::State::status=" + os.DevNull, "-o", "APT::Architecture=" + arch, "-o", "APT::Architectures=" + arch}, args...)...)
		return err
	}
	if err := apt("update"); err != nil {
		return err
	}
	names := []string{"download"}
	for _, p := range debianFiles {
		names = append(names, p.name)
	}
	return apt(names...)
}

// extract returns files of a package, by the ends of their names.
func extract(deb string, files [][2]string) (list []archive.Entry, err error) {
	data, err := command.Output("", nil, "dpkg-deb", "--fsys-tarfile", deb)
	if err != nil {
		return nil, err
	}
	for r := tar.NewReader(strings.NewReader(data)); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		for _, f := range files {
			if h.Typeflag == tar.TypeReg && strings.HasSuffix(h.Name, "/"+f[0]) {
				content, err := io.ReadAll(r)
				if err != nil {
					return nil, err
				}
				list = append(list, archive.Entry{Name: f[1], Mode: h.Mode, Data: content})
			}
		}
	}
	if len(list) != len(files) {
		return nil, fmt.Errorf("%s has %d of the files %v", path.Base(deb), len(list), files)
	}
	return list, nil
}
