// Package rootfs lists the files, links, owners and modes that Helenus puts into each container image. The Dockerfile and the archive of a
// release both take them from here. Source: the Dockerfiles of docker-library/cassandra and bitnami/containers.
package rootfs

import (
	"encoding/pem"
	"fmt"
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
func (s Source) common(kind, bin string) *tree {
	t := &tree{clone: s.Clone}
	t.file(program, 0o755, 0, t.read(s.Program))
	t.link(program, bin+"/cassandra", bin+"/cqlsh", bin+"/nodetool")
	t.file("/usr/share/helenus/image", 0o644, 0, kind+"\n")
	t.file("/usr/share/doc/helenus/LICENSE", 0o644, 0, t.source("LICENSE"))
	t.file("/usr/share/doc/helenus/NOTICE", 0o644, 0, t.source("NOTICE"))
	t.file("/usr/share/doc/helenus/THIRD-PARTY-LICENSES", 0o644, 0, string(s.Licences))
	t.script("ready-probe.sh", "/ready-probe.sh")
	return t
}

// officialPaths returns the folders, links and entry point of the official image.
func (s Source) officialPaths(kind string) *tree {
	t := s.common(kind, "/opt/cassandra/bin")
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
	t.folder(0o755, 0, "/docker-entrypoint-initdb.d")
	t.folder(0o700, 0, "/root")
	t.folder(0o1777, 0, "/tmp")
	t.folder(0o755, cassandraID, "/etc/cassandra")
	// The settings have no password, and any user may run the image.
	t.file("/etc/cassandra/cassandra.yaml", 0o644, cassandraID, t.source("packaging/files/cassandra.yaml")+t.source("packaging/files/image/small.yaml"))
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

// Official returns the files that the image with the tag -cassandra adds to Debian. The parameter is the text of its cassandra.yaml.
func (s Source) Official(stock string) ([]archive.Entry, error) {
	t := s.officialPaths("cassandra")
	t.link("usr/local/bin/docker-entrypoint.sh", "/docker-entrypoint.sh") // the path in images of Cassandra 3
	t.folder(0o1777, cassandraID, "/etc/cassandra")
	for name, text := range settingsFiles(stock) {
		t.file("/etc/cassandra/"+name, 0o666, cassandraID, text)
	}
	return t.finish()
}

// Bitnami returns the files that the image with the tag -bitnami adds to Debian. Its user may write wherever root's group may.
func (s Source) Bitnami(stock string) ([]archive.Entry, error) {
	t := s.common("bitnami", bitnamiHome+"/bin")
	t.folder(0o775, 0, "/opt/bitnami", bitnamiHome+"/conf", bitnamiHome+"/conf.default", bitnamiHome+"/logs", bitnamiHome+"/tmp",
		"/bitnami/cassandra", "/bitnami/cassandra/conf", "/docker-entrypoint-initdb.d", "/.cassandra")
	// Users copy this file out of a container and mount it again. The copy must still ask for logins, and serve other machines.
	stock = strings.NewReplacer(
		"\ncluster_name: 'Test Cluster'", "\ncluster_name: 'My Cluster'", "\nnum_tokens: 16", "\nnum_tokens: 256",
		"\nauthenticator: AllowAll", "\nauthenticator: Password", "\nauthorizer: AllowAll", "\nauthorizer: Cassandra",
		"\nrpc_address: localhost", "\nrpc_address: 0.0.0.0").Replace(stock)
	for name, text := range settingsFiles(stock) {
		t.file(bitnamiHome+"/conf.default/"+name, 0o664, 0, text)
		t.link("../conf.default/"+name, bitnamiHome+"/conf/"+name)
	}
	t.link("system.log", bitnamiHome+"/logs/cassandra.log")
	for _, name := range []string{"entrypoint.sh", "setup.sh", "run.sh"} {
		t.script("bitnami/"+name, scripts+"/cassandra/"+name)
	}
	t.script("bitnami/cassandra-env.sh", scripts+"/cassandra-env.sh")
	t.script("bitnami/install_packages", "/usr/sbin/install_packages")
	t.link(scripts+"/cassandra/entrypoint.sh", "/entrypoint.sh")
	t.link(scripts+"/cassandra/run.sh", "/run.sh")
	return t.finish()
}

// settingsFiles returns the files that scripts expect in Cassandra's folder of settings, by name.
func settingsFiles(stock string) map[string]string {
	const options = "# Helenus reads the -D properties in this file, one in each line. Other options have no effect.\n"
	return map[string]string{
		"cassandra.yaml":                 stock,
		"cassandra-rackdc.properties":    rackDC + "#dc_suffix=\n# prefer_local=true\n",
		"commitlog_archiving.properties": "archive_command=\nrestore_command=\nrestore_directories=\nrestore_point_in_time=\nprecision=MICROSECONDS\n",
		"cassandra-env.sh":               "# Helenus runs this script at its start, and reads the -D properties that it adds to JVM_OPTS.\n",
		"jvm-server.options":             options, "jvm11-server.options": options, "jvm17-server.options": options,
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
