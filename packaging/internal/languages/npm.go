package languages

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/packaging/internal/archive"
)

// nodeNames translates Go's names of systems and processors to the values of process.platform and process.arch.
var nodeNames = strings.NewReplacer("windows", "win32", "amd64", "x64")

func (p Platform) npmName() string { return "@helenusdb/" + nodeNames.Replace(p.String()) }

func (p Platform) npmSuffix() string { return "-npm-" + p.String() + ".tgz" }

func (b *Builder) platformNPM(p Platform, program []byte) error {
	manifest, manifestErr := json.MarshalIndent(map[string]any{
		"name": p.npmName(), "version": b.Version, "description": "The Helenus program for " + p.String(), "license": "Apache-2.0",
		"os": []string{nodeNames.Replace(p.OS)}, "cpu": []string{nodeNames.Replace(p.Arch)},
		"type": "commonjs", "preferUnplugged": true, // Yarn would otherwise keep the program in a zip file
	}, "", "  ")
	list, err := b.licences("package/", true)
	if err := errors.Join(manifestErr, err); err != nil {
		return err
	}
	return b.write(p.npmSuffix(), b.Packer.TarGz, append(list, file("package/package.json", manifest), p.program("package/bin/", program)))
}

// allNPM builds the packages for Node.js. With several platforms, the main package has their files as optional dependencies. If those were
// given by version, npm would ask a registry for their names, which anybody could have taken there. Only npm finds files beside a package, so
// pnpm and Yarn get another package that contains all programs.
func (b *Builder) allNPM() (err error) {
	var programs []archive.Entry
	for i, p := range b.platforms {
		programs = append(programs, p.program("package/bin/"+nodeNames.Replace(p.String())+"/", b.programs[i]))
	}
	files := map[string]string{}
	if len(programs) == 1 {
		return b.mainNPM("-npm.tgz", files, programs)
	}
	err = b.mainNPM("-npm-all.tgz", files, programs)
	for i, p := range b.platforms {
		files[p.npmName()] = "file:" + b.fileName(p.npmSuffix())
		err = errors.Join(err, b.platformNPM(p, b.programs[i]))
	}
	return errors.Join(err, b.mainNPM("-npm.tgz", files, nil))
}

// mainNPM builds the package helenus, with the given files as its optional dependencies.
func (b *Builder) mainNPM(suffix string, files map[string]string, programs []archive.Entry) error {
	optional, optionalErr := json.MarshalIndent(files, "  ", "  ")
	list, sourceErr := b.sources("node", "package/", "package.json", "*.js", "*.d.ts")
	licences, err := b.licences("package/", len(programs) > 0)
	if err := errors.Join(optionalErr, sourceErr, err); err != nil {
		return err
	}
	// The manifest is edited as text, because the order of the keys in its "exports" matters.
	const key = `"optionalDependencies": `
	list[0].Data = bytes.Replace(list[0].Data, []byte(key+"{}"), append([]byte(key), optional...), 1)
	for i, e := range list {
		if bytes.HasPrefix(e.Data, []byte("#!")) {
			list[i].Mode = 0o755
		}
	}
	return b.write(suffix, b.Packer.TarGz, slices.Concat(list, licences, programs))
}
