// Package rootfs lists the files, links, owners and modes that Helenus puts into each container image. The Dockerfile and the archive of a
// release both take them from here. Source: the Dockerfiles of docker-library/cassandra and bitnami/containers.
package rootfs

import (
	"encoding/pem"
	"fmt"
	"path"
	"strings"

	"golang.org/x/crypto/x509roots/fallback/bundle"

	"github.com/helenusdb/helenus/packaging/internal/archive"
)

const (
	// cassandraID is the user and group of the official image, to whom existing volumes belong.
	cassandraID = 999
	program     = "/usr/local/bin/helenus"
	bitnamiHome = "/opt/bitnami/cassandra"
	scripts     = "/opt/bitnami/scripts"
	rackDC      = "dc=dc1\nrack=rack1\n"
)

// Source is what the images are made from.
type Source struct {
	// Clone is the folder of the repository, and Program is the path of the program.
	Clone, Program string
	// Licences has the licences of the modules in the program.
	Licences []byte
}

// common returns what all images have. Users overwrite the entry points and the probe, and COPY writes through a link, so those are scripts
// and not links to the program.
func (s Source) common(kind string) *tree {
	t := &tree{clone: s.Clone}
	t.file(program, 0o755, 0, t.read(s.Program))
	t.file("/usr/share/helenus/image", 0o644, 0, kind+"\n")
	t.file("/usr/share/doc/helenus/LICENSE", 0o644, 0, t.source("LICENSE"))
	t.file("/usr/share/doc/helenus/NOTICE", 0o644, 0, t.source("NOTICE"))
	t.file("/usr/share/doc/helenus/THIRD-PARTY-LICENSES", 0o644, 0, string(s.Licences))
	t.script("ready-probe.sh", "/ready-probe.sh")
	return t
}

// officialPaths returns the folders, links and entry point of the official image.
func (s Source) officialPaths(kind string) *tree {
	t := s.common(kind)
	t.script("docker-entrypoint.sh", "/usr/local/bin/docker-entrypoint.sh")
	t.folder(0o1777, cassandraID, "/var/lib/cassandra", "/var/log/cassandra")
	t.link("/etc/cassandra", "/opt/cassandra/conf")
	t.link("/var/log/cassandra", "/opt/cassandra/logs")
	t.link("/var/lib/cassandra", "/opt/cassandra/data")
	return t
}

// Small returns all files of the small image. It downloads the shell and the tools for the given processor from Debian.
func (s Source) Small(arch string) ([]archive.Entry, error) {
	tools, err := shellAndTools(arch)
	if err != nil {
		return nil, err
	}
	t := s.officialPaths("small")
	t.list = append(t.list, tools...)
	t.link(program, "/opt/cassandra/bin/cassandra", "/opt/cassandra/bin/cqlsh", "/opt/cassandra/bin/nodetool")
	t.folder(0o755, 0, "/docker-entrypoint-initdb.d")
	t.folder(0o700, 0, "/root")
	t.folder(0o1777, 0, "/tmp")
	t.folder(0o755, cassandraID, "/etc/cassandra")
	// The settings have no password, and any user may run the image.
	settings := t.source("packaging/files/cassandra.yaml") + t.source("packaging/files/image/small.yaml")
	t.file("/etc/cassandra/cassandra.yaml", 0o644, cassandraID, settings)
	t.file(shippedSettings, 0o644, 0, settings)
	t.file("/etc/cassandra/cassandra-rackdc.properties", 0o644, cassandraID, rackDC)
	t.file("/etc/cassandra/cassandra-env.sh", 0o644, cassandraID,
		"# The config builder of cass-operator needs this file. Only under the operator are its -D properties read.\n")
	t.file("/etc/group", 0o644, 0, fmt.Sprintf("root:x:0:\ncassandra:x:%d:\n", cassandraID))
	t.file("/etc/nsswitch.conf", 0o644, 0, "passwd: files\ngroup: files\nhosts: files dns\n")
	t.file("/etc/passwd", 0o644, 0, fmt.Sprintf("root:x:0:0:root:/root:/bin/bash\ncassandra:x:%d:%[1]d::/var/lib/cassandra:/bin/sh\n", cassandraID))
	t.file("/etc/ssl/certs/ca-certificates.crt", 0o644, 0, certificates())
	t.link("usr/bin", "/bin")
	for _, name := range []string{"cassandra", "cqlsh", "curl", "nc", "nodetool"} {
		t.link("helenus", "/usr/local/bin/"+name)
	}
	t.script("docker-entrypoint.sh", scripts+"/cassandra/entrypoint.sh")
	t.script("docker-entrypoint.sh", scripts+"/cassandra/run.sh")
	t.link("/opt/cassandra/bin", bitnamiHome+"/bin")
	t.link("/etc/cassandra", bitnamiHome+"/conf")
	t.link("/var/log/cassandra", bitnamiHome+"/logs")
	return t.finish()
}

// shippedSettings is a copy of the image's cassandra.yaml, by which the node tells whether a user has changed or replaced that file.
const shippedSettings = "/usr/share/helenus/conf/cassandra.yaml"

// Official returns the files that the image with the tag -cassandra adds to Debian. The parameter is the text of its cassandra.yaml.
func (s Source) Official(stock string) ([]archive.Entry, error) {
	t := s.officialPaths("cassandra")
	t.tools("/opt/cassandra")
	// This is the path in images of Cassandra 3. It is a copy, because users put wrappers there that call the real entry point.
	t.script("docker-entrypoint.sh", "/docker-entrypoint.sh")
	t.folder(0o1777, cassandraID, "/etc/cassandra")
	for name, text := range t.settingsFiles(stock) {
		t.file("/etc/cassandra/"+name, 0o666, cassandraID, text)
	}
	t.file(shippedSettings, 0o644, 0, t.settingsFiles(stock)["cassandra.yaml"])
	return t.finish()
}

// Bitnami returns the files that the image with the tag -bitnami adds to Debian. Its user may write wherever root's group may.
func (s Source) Bitnami(stock string) ([]archive.Entry, error) {
	t := s.common("bitnami")
	t.tools(bitnamiHome)
	t.folder(0o775, 0, "/opt/bitnami", bitnamiHome+"/conf", bitnamiHome+"/conf.default", bitnamiHome+"/logs", bitnamiHome+"/tmp",
		"/bitnami/cassandra", "/bitnami/cassandra/conf", "/docker-entrypoint-initdb.d", "/.cassandra", "/backups")
	// Users copy this file out of a container and mount it again. The copy must still ask for logins, and serve other machines.
	stock = strings.NewReplacer(
		"\ncluster_name: 'Test Cluster'", "\ncluster_name: 'My Cluster'", "\nnum_tokens: 16", "\nnum_tokens: 256",
		"\nauthenticator: AllowAll", "\nauthenticator: Password", "\nauthorizer: AllowAll", "\nauthorizer: Cassandra",
		"\nrpc_address: localhost", "\nrpc_address: 0.0.0.0").Replace(stock)
	for name, text := range t.settingsFiles(stock) {
		t.file(bitnamiHome+"/conf.default/"+name, 0o664, 0, text)
		t.file(bitnamiHome+"/conf/"+name, 0o664, 0, text)
		t.file("/usr/share/helenus/conf/"+name, 0o644, 0, text) // by this copy, the node tells which of the two a user has changed
	}
	t.link("system.log", bitnamiHome+"/logs/cassandra.log")
	for _, name := range []string{"entrypoint.sh", "setup.sh", "run.sh"} {
		t.script("bitnami/"+name, scripts+"/cassandra/"+name)
	}
	for _, name := range []string{"cassandra-env.sh", "libcassandra.sh", "liblog.sh"} {
		t.script("bitnami/"+name, scripts+"/"+name)
	}
	t.script("bitnami/install_packages", "/usr/sbin/install_packages")
	t.link(scripts+"/cassandra/entrypoint.sh", "/entrypoint.sh")
	t.link(scripts+"/cassandra/run.sh", "/run.sh")
	return t.finish()
}

// tools adds Cassandra's programs below its home folder. They are scripts, because users run them with sh. Each runs the program through a
// link, whose name chooses the tool and names the process.
func (t *tree) tools(home string) {
	// Debian's profile sets PATH anew in a login shell.
	t.file("/etc/profile.d/cassandra.sh", 0o644, 0, "PATH="+home+"/bin:$PATH\n")
	for tool := range strings.FieldsSeq(`bin/cassandra bin/cqlsh bin/nodetool bin/sstableloader bin/sstablescrub bin/sstableutil bin/sstableverify
		tools/bin/sstabledump tools/bin/sstableexpiredblockers tools/bin/sstablelevelreset tools/bin/sstablemetadata tools/bin/sstablepartitions
		tools/bin/sstablerepairedset tools/bin/sstablesplit`) {
		link := "/usr/local/lib/helenus/" + path.Base(tool)
		if tool == "bin/cassandra" { // scripts find the node by the class on Java's command line
			link = "/usr/local/lib/helenus/org.apache.cassandra.service.CassandraDaemon/cassandra"
		}
		t.link(program, link)
		// Debian's sh would drop the variables with a dot in their names, which set the options of a block. A container's first process
		// gets only the signals that it traps.
		t.file(home+"/"+tool, 0o755, 0, "#!/bin/bash\ntrap 'exit 143' TERM\nexec "+link+" \"$@\"\n")
	}
}

// latestSettings turns cassandra.yaml into cassandra_latest.yaml, as far as the differences have an effect in Helenus.
var latestSettings = strings.NewReplacer(
	"\n#default_secondary_index: legacy_local_table", "\ndefault_secondary_index: sai",
	"\nstorage_compatibility_mode: CASSANDRA_4", "\nstorage_compatibility_mode: NONE",
	"\n# default_compaction:\n#   class_name: SizeTieredCompactionStrategy\n#   parameters:\n#     min_threshold: 4\n#     max_threshold: 32",
	"\ndefault_compaction:\n  class_name: UnifiedCompactionStrategy\n  parameters:\n    scaling_parameters: T4\n    max_sstables_to_compact: 64\n"+
		"    target_sstable_size: 1GiB\n    sstable_growth: 0.3333333333333333\n    min_sstable_size: 100MiB")

// settingsFiles returns the files that scripts expect in Cassandra's folder of settings, by name.
func (t *tree) settingsFiles(stock string) map[string]string {
	const options = "# Helenus reads the -D properties in this file, one in each line. Other options have no effect.\n"
	// Cassandra's cassandra-env.sh demands HEAP_NEWSIZE beside MAX_HEAP_SIZE unless it finds this collector.
	const collector = "-XX:+UseG1GC\n"
	return map[string]string{
		"cassandra_latest.yaml":          latestSettings.Replace(stock),
		"cassandra.yaml":                 stock,
		"cassandra-rackdc.properties":    rackDC + "#dc_suffix=\n# prefer_local=true\n",
		"commitlog_archiving.properties": "archive_command=\nrestore_command=\nrestore_directories=\nrestore_point_in_time=\nprecision=MICROSECONDS\n",
		"cassandra-env.sh":               t.source("packaging/files/image/cassandra-env.sh"),
		"jvm-server.options":             options, "jvm11-server.options": options + collector, "jvm17-server.options": options + collector,
	}
}

// certificates returns Mozilla's root certificates as PEM text.
func certificates() string {
	var text strings.Builder
	for c := range bundle.Roots() {
		if c.Constraint == nil { // a PEM file cannot express time-limited trust
			text.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate}))
		}
	}
	return text.String()
}
