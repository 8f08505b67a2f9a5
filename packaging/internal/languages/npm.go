package languages

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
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

// mainNPM builds the package helenus. Its optional dependencies are the files beside it. If they were given by version, npm would ask a
// registry for their names, which anybody could have taken there.
func (b *Builder) mainNPM() error {
	files := map[string]string{}
	for _, p := range b.platforms {
		files[p.npmName()] = "file:" + b.fileName(p.npmSuffix())
	}
	optional, optionalErr := json.MarshalIndent(files, "  ", "  ")
	list, sourceErr := b.sources("node", "package/", "package.json", "*.js", "*.d.ts")
	licences, err := b.licences("package/", false)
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
	return b.write("-npm.tgz", b.Packer.TarGz, append(list, licences...))
}
