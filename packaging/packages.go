package main

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/goreleaser/nfpm/v2"
	_ "github.com/goreleaser/nfpm/v2/deb" // registers itself
	"github.com/goreleaser/nfpm/v2/files"
	_ "github.com/goreleaser/nfpm/v2/rpm"
)

// pack writes a deb or an rpm. Programs, service, user, configuration file and data folder have the same names as in
// Cassandra's package, so that scripts, mounts and backups keep working.
func (r *release) pack(format, arch, binary string) error {
	texts, err := os.MkdirTemp("", "helenus-licences-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(texts)
	licences := filepath.Join(texts, "licences")
	if err := os.WriteFile(licences, r.licences, 0o644); err != nil {
		return err
	}
	ours := func(name string) string { return filepath.Join(r.root, "packaging", "files", name) }
	file := func(source, to string, mode os.FileMode) *files.Content {
		return &files.Content{Source: source, Destination: to, FileInfo: &files.ContentFileInfo{Owner: "root", Group: "root", Mode: mode, MTime: r.time}}
	}
	link := func(to, from string) *files.Content {
		return &files.Content{Source: to, Destination: from, Type: files.TypeSymlink, FileInfo: &files.ContentFileInfo{MTime: r.time}}
	}
	folder := file("", "/var/lib/cassandra", 0o755) // the script gives it to the user
	folder.Type = files.TypeDir
	settings := file(ours("cassandra.yaml"), "/etc/cassandra/cassandra.yaml", 0o640) // for passwords; the script gives it to the group
	settings.Type = files.TypeConfigNoReplace
	info := nfpm.WithDefaults(&nfpm.Info{
		Name: "helenus", Arch: arch, Platform: "linux", Version: r.version, Release: "1", Section: "database", Priority: "optional",
		Maintainer: "The Helenus authors", Homepage: "https://github.com/helenusdb/helenus", License: "Apache-2.0",
		Description: "Apache Cassandra as one binary\nThe same query language, wire protocol and data model: cqlsh and every Cassandra driver work unchanged.",
		MTime:       r.time, DisableGlobbing: true,
		Overridables: nfpm.Overridables{
			Provides: []string{"cassandra"}, Conflicts: []string{"cassandra", "cassandra-tools"}, Replaces: []string{"cassandra", "cassandra-tools"},
			Contents: files.Contents{
				file(binary, "/usr/bin/helenus", 0o755), link("helenus", "/usr/bin/nodetool"), link("helenus", "/usr/bin/cqlsh"),
				link("../bin/helenus", "/usr/sbin/cassandra"),
				file(ours("cassandra.service"), "/usr/lib/systemd/system/cassandra.service", 0o644), settings, folder,
				file(filepath.Join(r.root, "LICENSE"), "/usr/share/doc/helenus/copyright", 0o644),
				file(filepath.Join(r.root, "NOTICE"), "/usr/share/doc/helenus/NOTICE", 0o644),
				file(licences, "/usr/share/doc/helenus/THIRD-PARTY-LICENSES", 0o644),
			},
			Scripts: nfpm.Scripts{PostInstall: ours(format + "/postinst"), PreRemove: ours(format + "/prerm"), PostRemove: ours("postrm")},
			RPM:     nfpm.RPM{BuildHost: "helenus"},
			Deb:     nfpm.Deb{Compression: "xz"},
		},
	})
	if format == "rpm" { // the install script needs useradd
		info.Depends = []string{"/usr/sbin/useradd"}
	} else {
		info.Depends = []string{"passwd"}
	}
	packager, err := nfpm.Get(format)
	if err != nil {
		return err
	}
	if err := nfpm.PrepareForPackager(info, format); err != nil {
		return err
	}
	f, err := r.create(packager.ConventionalFileName(info))
	if err != nil {
		return err
	}
	return errors.Join(packager.Package(info, f), f.Close())
}
