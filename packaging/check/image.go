package main

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// maxImage is how large an image may be.
const maxImage = 25e6

// checkImage unpacks an image and starts it three times: with an empty volume and an init file, with a new address on
// the same volume, and with a Cassandra's volume.
func checkImage(path string, c client) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if info.Size() > maxImage {
		return fmt.Errorf("the image has %.1f MB, more than %.0f", float64(info.Size())/1e6, maxImage/1e6)
	}
	dir, remove, err := temporary()
	if err != nil {
		return err
	}
	defer remove()
	root := filepath.Join(dir, "root")
	config, err := unpack(path, dir, root)
	if err != nil {
		return err
	}
	run := append(config.Entrypoint, config.Cmd...)
	entry := ""
	for _, kv := range config.Env {
		if list, ok := strings.CutPrefix(kv, "PATH="); ok {
			for _, d := range filepath.SplitList(list) {
				if _, err := os.Lstat(filepath.Join(root, d, run[0])); err == nil && entry == "" {
					entry = filepath.Join(d, run[0])
				}
			}
		}
	}
	version, err := in(root, config.Env, entry, "helenus", "version")
	if err != nil {
		return err
	}
	if err := isCommitted(version); err != nil {
		return err
	}
	first := "CREATE KEYSPACE first WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};\n" +
		"CREATE TABLE first.t (k int PRIMARY KEY, v text);\nINSERT INTO first.t (k, v) VALUES (1, 'was there');\n"
	if err := os.WriteFile(filepath.Join(root, "docker-entrypoint-initdb.d", "1.cql"), []byte(first), 0o644); err != nil {
		return err
	}
	// Stay on loopback. By default the entry point listens on all addresses.
	env := append(config.Env, "CASSANDRA_CLUSTER_NAME=Of the image", "CASSANDRA_RPC_ADDRESS=127.0.0.1")
	for i, address := range []string{"127.0.0.1", "127.0.0.2"} {
		n, err := start(root, nil, append(env, "CASSANDRA_LISTEN_ADDRESS="+address), entry, run[1:]...)
		if err != nil {
			return err
		}
		if i == 0 {
			err = c.converse(n.port)
		}
		out, readErr := c.run(n.port, "SELECT cluster_name FROM system.local", "SELECT v FROM first.t WHERE k = 1")
		if readErr == nil && !strings.Contains(out, "was there") {
			readErr = fmt.Errorf("the file for the first start was not run:\n%s", out)
		}
		if err := errors.Join(err, readErr, n.stop()); err != nil {
			return fmt.Errorf("at %s: %w", address, err)
		}
	}
	return leavesCassandra(root, env, entry, run[1:])
}

// leavesCassandra checks that a Cassandra's volume is refused with advice and left unchanged.
func leavesCassandra(root string, env []string, entry string, args []string) error {
	volume := filepath.Join(root, "var", "lib", "cassandra")
	table := filepath.Join(volume, "data", "system", "local-7ad54392bcdd35a684174e047860b377")
	if err := errors.Join(os.RemoveAll(filepath.Join(volume, "data")), os.MkdirAll(table, 0o755)); err != nil {
		return err
	}
	n, err := start(root, nil, append(env, "CASSANDRA_LISTEN_ADDRESS=127.0.0.1"), entry, args...)
	if err == nil {
		return errors.Join(errors.New("a node started on the data of a Cassandra"), n.stop())
	}
	if !strings.Contains(err.Error(), "helenus import") {
		return fmt.Errorf("with the data of a Cassandra it does not say how to take them in: %w", err)
	}
	left, err := os.ReadDir(filepath.Join(volume, "data"))
	if err == nil && len(left) != 1 {
		err = fmt.Errorf("it changed the folder of a Cassandra: %v", left)
	}
	return err
}

// imageConfig is how an image wants to be run.
type imageConfig struct {
	Env, Entrypoint, Cmd  []string
	User                  string
	ExposedPorts, Volumes map[string]struct{}
	Healthcheck           struct {
		Test                           []string
		Interval, Timeout, StartPeriod time.Duration
		Retries                        int
	}
}

// unpack extracts the image of an OCI archive into root, using dir as scratch space. It verifies each blob's digest.
func unpack(path, dir, root string) (*imageConfig, error) {
	if err := errors.Join(os.Mkdir(root, 0o755), command("tar", "-xf", path, "-C", dir)); err != nil {
		return nil, err
	}
	type ref struct{ Digest string }
	blob := func(r ref) (string, []byte, error) {
		name := filepath.Join(dir, "blobs", "sha256", strings.TrimPrefix(r.Digest, "sha256:"))
		data, err := os.ReadFile(name)
		if sum := sha256.Sum256(data); err == nil && "sha256:"+hex.EncodeToString(sum[:]) != r.Digest {
			err = fmt.Errorf("the blob %s has another content", r.Digest)
		}
		return name, data, err
	}
	var index struct{ Manifests []ref }
	text, err := os.ReadFile(filepath.Join(dir, "index.json"))
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &index); err != nil || len(index.Manifests) != 1 {
		return nil, fmt.Errorf("index.json names %d images: %w", len(index.Manifests), err)
	}
	var manifest struct {
		Config ref
		Layers []ref
	}
	if _, text, err = blob(index.Manifests[0]); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &manifest); err != nil {
		return nil, err
	}
	var config struct{ Config imageConfig }
	if _, text, err = blob(manifest.Config); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(text, &config); err != nil {
		return nil, err
	}
	for _, l := range manifest.Layers {
		name, _, err := blob(l)
		if err != nil {
			return nil, err
		}
		if err := command("tar", "-xzpf", name, "--numeric-owner", "-C", root); err != nil {
			return nil, err
		}
	}
	return &config.Config, nil
}
