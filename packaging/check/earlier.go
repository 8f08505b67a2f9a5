package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// This file compares the images with the small image of version 0.3.0, whose engine is the receiver of the methods.

// releases has the commits of the versions whose images have left different volumes.
var releases = map[string]string{"0.3.0": "40fd4248", "0.4.0": "1e454242"}

// versions lists those versions, and "" for the present one.
var versions = []string{"0.3.0", "0.4.0", ""}

// cloneEarlier returns a folder with the source of a release, whose modules it fetches.
func cloneEarlier(dir, version string) (string, error) {
	const script = `set -e
git clone --quiet --shared --no-checkout .. "$0"
git -C "$0" checkout --quiet "$1"
go -C "$0/packaging" list -deps ./roots && go -C "$0" list -deps ./cmd/helenus`
	source := filepath.Join(dir, version)
	return source, command(online[0], online[1], "sh", "-c", script, source, releases[version])
}

// upgrade is a volume that the earlier image has written, and that the named image must open.
type upgrade struct {
	image, path string
	// before and after are the values of --user for the earlier image, and for each start of the new one.
	before string
	after  []string
	env    []string
	login  driver
}

var upgrades = []upgrade{
	{"small", "/var/lib/cassandra", "", []string{""}, []string{"CASSANDRA_PASSWORD=s3cret"}, driver{user: "cassandra", password: "s3cret"}},
	{"small", "/bitnami", "", []string{""}, nil, driver{user: "cassandra", password: "cassandra"}},
	{"cassandra", "/var/lib/cassandra", "", []string{""}, nil, driver{}},
	{"bitnami", "/bitnami", "1001", []string{""}, []string{"CASSANDRA_USER=ann", "CASSANDRA_PASSWORD=s3cret"}, driver{user: "ann", password: "s3cret"}},
	// The earlier image has given this volume to the user 999, and only root can give it to Bitnami's user.
	{"bitnami", "/bitnami", "", []string{"0", ""}, nil, driver{user: "cassandra", password: "cassandra"}},
}

// volumes returns the upgrades to the named image.
func (e *engine) volumes(image string) (uses []use) {
	for _, u := range upgrades {
		if u.image == image {
			name := fmt.Sprintf("an earlier volume at %s, with --user %q and then %q", u.path, u.before, u.after)
			uses = append(uses, use{name, func(next *engine) error { return u.run(e, next) }})
		}
	}
	return uses
}

// run leaves one row in an SSTable and one in the commit log. A second run of the init file would fail.
func (u upgrade) run(earlier, next *engine) error {
	volume, err := os.MkdirTemp(earlier.dir, "volume-")
	if err := errors.Join(err, os.Chmod(volume, 0o777)); err != nil {
		return err
	}
	s := spec{env: u.env, user: u.before, volumes: map[string]string{u.path: volume}, files: map[string]string{"/docker-entrypoint-initdb.d/1.cql": script}}
	c, err := earlier.run(s)
	if err == nil {
		err = errors.Join(c.await("", "/ready-probe.sh"), c.prints("", "nodetool", "flush"),
			c.prints("", "cqlsh", "-u", u.login.user, "-p", u.login.password, "-e", "INSERT INTO k.t (id, v) VALUES (2, 'logged')"))
	}
	earlier.killAll()
	for _, s.user = range u.after {
		if err == nil {
			c, err = next.run(s)
		}
		if err != nil {
			return err
		}
		err = errors.Join(c.await("", "/ready-probe.sh"), u.login.expect(written, "written"), u.login.expect("SELECT v FROM k.t WHERE id = 2", "logged"))
		if u.login.user != "" {
			err = errors.Join(err, driver{}.refused())
		}
		err = errors.Join(err, next.stopAll())
	}
	return err
}

// explainsSize returns an error if the small image is over a tenth larger than the earlier image would be with the new program.
func (e *engine) explainsSize(small *engine) error {
	_, restBefore, errBefore := e.size()
	program, rest, err := small.size()
	ratio := float64(program+rest) / float64(program+restBefore)
	fmt.Printf("  The small image has %d bytes, which is %.4f times what the program's growth explains.\n", program+rest, ratio)
	if ratio > 1.1 {
		err = errors.Join(err, errors.New("the image is too large"))
	}
	return errors.Join(err, errBefore)
}

// size returns the bytes of an image's program, and of its other files.
func (e *engine) size() (program, rest int64, err error) {
	err = filepath.Walk(e.root, func(path string, info fs.FileInfo, err error) error {
		switch {
		case err != nil || !info.Mode().IsRegular():
		case path == filepath.Join(e.root, "usr/local/bin/helenus"):
			program = info.Size()
		default:
			rest += info.Size()
		}
		return err
	})
	return program, rest, err
}
