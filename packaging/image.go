package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/packaging/internal/archive"
	"github.com/helenusdb/helenus/packaging/internal/rootfs"
)

// image writes the small container image as an archive that `docker load`, podman, skopeo and containerd can read. It has the OCI layout
// plus the manifest of older Docker versions. The files and the configuration are those that the Dockerfile gives the image, but a release
// needs no container engine, and no emulator for other processors. Source: opencontainers/image-spec, image-layout.md, config.md and
// layer.md.
func (r *release) image(arch, binary string) error {
	root, err := rootfs.Source{Clone: r.root, Program: binary, Licences: r.licences}.Small(arch)
	if err != nil {
		return err
	}
	dockerfile, err := os.ReadFile(filepath.Join(r.root, "Dockerfile"))
	if err != nil {
		return err
	}
	settings, err := lastStage(string(dockerfile))
	if err != nil {
		return err
	}
	if settings.Labels["org.opencontainers.image.version"] != r.version {
		return fmt.Errorf("the labels of the Dockerfile must have the version %s", r.version)
	}
	created := r.time.Format(time.RFC3339)
	var plain bytes.Buffer
	if err := r.packer().Tar(&plain, root); err != nil {
		return err
	}
	// libdeflate packs machine code 5 % tighter than Go's library, and each machine that runs the image downloads this layer.
	gzip := exec.Command("libdeflate-gzip", "-12", "-c")
	gzip.Stdin = bytes.NewReader(plain.Bytes())
	layer, err := gzip.Output()
	if err != nil {
		return fmt.Errorf("libdeflate-gzip, of Debian's package libdeflate-tools: %w", err)
	}
	var blobs layout
	layerRef := blobs.add("application/vnd.oci.image.layer.v1.tar+gzip", layer)
	config, err := blobs.addJSON("application/vnd.oci.image.config.v1+json", map[string]any{
		"created": created, "architecture": arch, "os": "linux", "config": settings,
		"rootfs":  map[string]any{"type": "layers", "diff_ids": []string{digest(plain.Bytes())}},
		"history": []map[string]string{{"created": created, "created_by": "make release"}},
	})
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
