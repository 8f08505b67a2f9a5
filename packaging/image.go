package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/x509roots/fallback/bundle"

	"github.com/helenusdb/helenus/packaging/internal/archive"
)

// cassandraID is the user and group of the official image, to whom existing volumes belong.
const cassandraID = 999

// image writes a container image as an archive that `docker load`, podman, skopeo and containerd can read. It has the
// OCI layout plus the manifest of older Docker versions. Its root holds the program, certificates, a shell and
// common tools. Source: opencontainers/image-spec, image-layout.md, config.md and layer.md;
// docker-library/cassandra, Dockerfile.
func (r *release) image(arch, binary string) error {
	root, err := r.imageRoot(arch, binary)
	if err != nil {
		return err
	}
	var plain, layer bytes.Buffer
	if err := r.packer().Tar(&plain, root); err != nil {
		return err
	}
	if err := r.packer().TarGz(&layer, root); err != nil {
		return err
	}
	var blobs layout
	layerRef := blobs.add("application/vnd.oci.image.layer.v1.tar+gzip", layer.Bytes())
	config, err := blobs.addJSON("application/vnd.oci.image.config.v1+json", r.imageConfig(arch, digest(plain.Bytes())))
	if err != nil {
		return err
	}
	manifest, err := blobs.addJSON("application/vnd.oci.image.manifest.v1+json", map[string]any{
		"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "config": config, "layers": []descriptor{layerRef},
	})
	if err != nil {
		return err
	}
	tag := "helenus:" + r.version
	manifest.Annotations = map[string]string{"io.containerd.image.name": "docker.io/library/" + tag, "org.opencontainers.image.ref.name": r.version}
	manifest.Platform = map[string]string{"os": "linux", "architecture": arch}
	for name, v := range map[string]any{
		"oci-layout": map[string]string{"imageLayoutVersion": "1.0.0"},
		"index.json": map[string]any{"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json", "manifests": []descriptor{manifest}},
		"manifest.json": []map[string]any{{
			"Config": blobPath(config.Digest), "RepoTags": []string{tag}, "Layers": []string{blobPath(layerRef.Digest)},
		}},
	} {
		text, err := json.Marshal(v)
		if err != nil {
			return err
		}
		blobs.list = append(blobs.list, archive.Entry{Name: name, Mode: 0o644, Data: text})
	}
	f, err := r.create(fmt.Sprintf("helenus-%s-image-linux-%s.tar", r.version, arch))
	if err != nil {
		return err
	}
	return errors.Join(r.packer().Tar(f, blobs.sorted()), f.Close())
}

// imageRoot returns what is in the image.
func (r *release) imageRoot(arch, binary string) ([]archive.Entry, error) {
	program, err := os.ReadFile(binary)
	if err != nil {
		return nil, err
	}
	settings, err := os.ReadFile(filepath.Join(r.root, "packaging", "files", "cassandra.yaml"))
	if err != nil {
		return nil, err
	}
	terms, err := os.ReadFile(filepath.Join(r.root, "LICENSE"))
	if err != nil {
		return nil, err
	}
	notice, err := os.ReadFile(filepath.Join(r.root, "NOTICE"))
	if err != nil {
		return nil, err
	}
	var roots bytes.Buffer
	for c := range bundle.Roots() {
		if c.Constraint == nil { // a PEM file cannot express time-limited trust
			if err := pem.Encode(&roots, &pem.Block{Type: "CERTIFICATE", Bytes: c.Certificate}); err != nil {
				return nil, err
			}
		}
	}
	list, err := shellAndTools(arch)
	if err != nil {
		return nil, err
	}
	folder := func(name string, mode int64, owner int) archive.Entry {
		return archive.Entry{Name: name + "/", Mode: mode, Owner: owner}
	}
	text := func(name, text string, owner int) archive.Entry {
		return archive.Entry{Name: name, Mode: 0o644, Data: []byte(text), Owner: owner}
	}
	list = append(list,
		folder("docker-entrypoint-initdb.d", 0o755, 0),
		folder("etc/cassandra", 0o755, cassandraID),
		text("etc/cassandra/cassandra.yaml", string(settings), cassandraID), // it has no password, and any user may run the image
		text("etc/cassandra/cassandra-rackdc.properties", "dc=dc1\nrack=rack1\n", cassandraID),
		text("etc/cassandra/cassandra-env.sh", "# The config builder of cass-operator needs this file. Only under the operator are its -D properties read.\n", cassandraID),
		text("etc/group", fmt.Sprintf("root:x:0:\ncassandra:x:%d:\n", cassandraID), 0),
		text("etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n", 0),
		text("etc/passwd", fmt.Sprintf("root:x:0:0:root:/root:/bin/bash\ncassandra:x:%d:%[1]d::/var/lib/cassandra:/bin/sh\n", cassandraID), 0),
		text("etc/ssl/certs/ca-certificates.crt", roots.String(), 0),
		folder("root", 0o700, 0),
		folder("tmp", 0o1777, 0),
		archive.Entry{Name: "usr/local/bin/helenus", Mode: 0o755, Data: program},
		text("usr/share/doc/helenus/LICENSE", string(terms), 0),
		text("usr/share/doc/helenus/NOTICE", string(notice), 0),
		text("usr/share/doc/helenus/THIRD-PARTY-LICENSES", string(r.licences), 0),
		folder("var/lib/cassandra", 0o1777, cassandraID),
		folder("var/log/cassandra", 0o1777, cassandraID),
	)
	link := func(to string, names ...string) {
		for _, name := range names {
			list = append(list, archive.Entry{Name: name, Link: to})
		}
	}
	link("usr/bin", "bin")
	link("usr/local/bin/helenus", "ready-probe.sh")
	for _, name := range []string{"cassandra", "cqlsh", "curl", "docker-entrypoint.sh", "nc", "nodetool"} {
		link("helenus", "usr/local/bin/"+name)
	}
	for _, name := range []string{"cassandra", "cqlsh", "nodetool"} {
		link("/usr/local/bin/helenus", "opt/cassandra/bin/"+name)
	}
	link("/usr/local/bin/helenus", "opt/bitnami/scripts/cassandra/entrypoint.sh", "opt/bitnami/scripts/cassandra/run.sh")
	link("/opt/cassandra/bin", "opt/bitnami/cassandra/bin")
	link("/etc/cassandra", "opt/cassandra/conf", "opt/bitnami/cassandra/conf")
	link("/var/log/cassandra", "opt/cassandra/logs", "opt/bitnami/cassandra/logs")
	link("/var/lib/cassandra", "opt/cassandra/data")
	return withParents(list), nil
}

// withParents adds the folders that the entries lack, and sorts them by name.
func withParents(list []archive.Entry) []archive.Entry {
	for _, e := range list {
		for dir := path.Dir(path.Clean(e.Name)); dir != "."; dir = path.Dir(dir) {
			if !slices.ContainsFunc(list, func(x archive.Entry) bool { return x.Name == dir+"/" }) {
				list = append(list, archive.Entry{Name: dir + "/", Mode: 0o755})
			}
		}
	}
	return (&layout{list}).sorted()
}

// imageConfig returns the image's configuration. Entry point, command, volume and ports match the official image,
// except for Thrift.
func (r *release) imageConfig(arch, diff string) map[string]any {
	created := r.time.Format(time.RFC3339)
	return map[string]any{
		"created": created, "architecture": arch, "os": "linux",
		"config": map[string]any{
			"Env": []string{
				"PATH=/opt/cassandra/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "CASSANDRA_HOME=/opt/cassandra", "CASSANDRA_CONF=/etc/cassandra",
			},
			// A node that joins may copy data for a long time.
			"Healthcheck": map[string]any{
				"Test": []string{"CMD", "/ready-probe.sh"}, "Interval": 5 * time.Second, "Timeout": 10 * time.Second, "Retries": 3,
				"StartPeriod": 24 * time.Hour, "StartInterval": 250 * time.Millisecond,
			},
			"Entrypoint":   []string{"docker-entrypoint.sh"},
			"Cmd":          []string{"cassandra", "-f"},
			"ExposedPorts": map[string]any{"7000/tcp": struct{}{}, "7001/tcp": struct{}{}, "7199/tcp": struct{}{}, "9042/tcp": struct{}{}},
			"Volumes":      map[string]any{"/var/lib/cassandra": struct{}{}},
			"Labels": map[string]string{
				"org.opencontainers.image.title": "Helenus", "org.opencontainers.image.version": r.version,
				"org.opencontainers.image.licenses": "Apache-2.0 AND GPL-2.0-only AND GPL-3.0-or-later AND LGPL-2.1-or-later",
				"org.opencontainers.image.source":   "https://github.com/helenusdb/helenus",
			},
		},
		"rootfs":  map[string]any{"type": "layers", "diff_ids": []string{diff}},
		"history": []map[string]string{{"created": created, "created_by": "make release"}},
	}
}

// descriptor names a blob.
type descriptor struct {
	MediaType   string            `json:"mediaType"`
	Digest      string            `json:"digest"`
	Size        int               `json:"size"`
	Annotations map[string]string `json:"annotations,omitempty"`
	Platform    map[string]string `json:"platform,omitempty"`
}

// layout is an OCI image layout under construction.
type layout struct{ list []archive.Entry }

func (l *layout) add(mediaType string, data []byte) descriptor {
	d := descriptor{MediaType: mediaType, Digest: digest(data), Size: len(data)}
	l.list = append(l.list, archive.Entry{Name: blobPath(d.Digest), Mode: 0o644, Data: data})
	return d
}

func (l *layout) addJSON(mediaType string, v any) (descriptor, error) {
	text, err := json.Marshal(v)
	return l.add(mediaType, text), err
}

// sorted returns the files by name, so that the archive is the same each time.
func (l *layout) sorted() []archive.Entry {
	slices.SortFunc(l.list, func(a, b archive.Entry) int { return strings.Compare(a.Name, b.Name) })
	return l.list
}

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return "sha256:" + hex.EncodeToString(sum[:])
}

func blobPath(digest string) string { return "blobs/sha256/" + digest[len("sha256:"):] }
