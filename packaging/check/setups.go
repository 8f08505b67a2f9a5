package main

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/tools/txtar"
)

// A setup is a txtar archive in testdata/cases or testdata/idioms, which derives an image as a user would. Its comment says what the user
// wants, and has a last line "Images: NAME ...". Its files, with schema.cql and keystore.p12, are the context of the build. Three are special:
//
//   - Dockerfile has the steps after FROM. Only steps that install packages get a network, so those must start no node.
//   - check is a script for bash that must succeed in the running container. It can call the functions of testdata/helpers.sh.
//   - fails stands in place of check. The build or the container must fail with its text.

//go:embed testdata/helpers.sh
var helpers string

// setups returns the setups that concern the named image.
func (b builder) setups(image string) (uses []use, err error) {
	paths, err := filepath.Glob("check/testdata/*/*.txtar")
	if len(paths) == 0 {
		return nil, errors.Join(errors.New("check/testdata has no setups"), err)
	}
	for _, path := range paths {
		a, err := txtar.ParseFile(path)
		if err != nil {
			return nil, err
		}
		_, images, found := strings.Cut(string(a.Comment), "\nImages:")
		if !found {
			return nil, fmt.Errorf("%s names no images", path)
		}
		if slices.Contains(strings.Fields(images), image) {
			uses = append(uses, use{strings.TrimPrefix(path, "check/testdata/"), func(*engine) error { return b.stage(image, a) }})
		}
	}
	return uses, nil
}

func (b builder) stage(image string, setup *txtar.Archive) error {
	id, err := newIdentity()
	if err != nil {
		return err
	}
	files := map[string]string{"Dockerfile": "FROM localhost/" + image + "\n", "schema.cql": script + "\n", "keystore.p12": id.store}
	for _, f := range setup.Files {
		files[f.Name] += string(f.Data)
	}
	want := strings.TrimSpace(files["fails"])
	if (want == "") == (files["check"] == "") {
		return errors.New("a setup needs either the file check or the file fails")
	}
	e, err := b.derive(files)
	if err == nil {
		defer e.killAll() // many wrappers do not pass SIGTERM on
		err = e.runSetup(files["check"])
	}
	switch {
	case want == "":
		return err
	case err == nil || !strings.Contains(err.Error(), want):
		return errors.Join(fmt.Errorf("it does not fail with %q", want), err)
	}
	return nil
}

// derive builds an image from the files of a setup.
func (b builder) derive(files map[string]string) (*engine, error) {
	dir, err := os.MkdirTemp(b.dir, "context-")
	if err != nil {
		return nil, err
	}
	for name, text := range files {
		if err := put(dir, name, text); err != nil {
			return nil, err
		}
	}
	var prefix []string
	if steps := files["Dockerfile"]; strings.Contains(steps, "apt-get ") || strings.Contains(steps, "install_packages ") {
		prefix = online
	}
	return b.build(prefix, filepath.Base(dir), dir)
}

// runSetup starts a container, and runs a check in it. Without a check, it returns an error only if the container ends with one.
func (e *engine) runSetup(check string) error {
	c, err := e.run(spec{})
	switch {
	case c == nil:
		return err
	case check == "":
		select {
		case err = <-c.ended:
			e.running = nil
		case <-time.After(patience):
			return nil
		}
	case err == nil:
		_, err = c.exec("bash", "-exc", helpers+check)
	}
	if err != nil {
		err = fmt.Errorf("%w\nThe container's log:\n%s", err, c.logs())
	}
	return err
}
