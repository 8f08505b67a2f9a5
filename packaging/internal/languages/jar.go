package languages

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/packaging/internal/archive"
)

const (
	mavenGroup = "io.github.helenusdb"

	platformPOM = `<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>` + mavenGroup + `</groupId>
  <artifactId>helenus-%s</artifactId>
  <version>%s</version>
</project>
`
	// platformProfile makes Maven add the jar for the machine that it runs on, so that users declare only one dependency.
	platformProfile = `
    <profile>
      <id>%s</id>
      <activation><os>%s</os></activation>
      <dependencies>
        <dependency><groupId>` + mavenGroup + `</groupId><artifactId>helenus-%[1]s</artifactId><version>%[3]s</version><scope>runtime</scope></dependency>
      </dependencies>
    </profile>`
)

// FindJava turns the jars on if this machine can compile them, and otherwise says so on out. People who need only the other packages or
// the container image should not have to install Java.
func (b *Builder) FindJava(out io.Writer) {
	for _, tool := range []string{"javac", "mvn"} {
		if _, err := exec.LookPath(tool); err != nil {
			_, _ = fmt.Fprintf(out, "not built: the jars, because %s is missing\n", tool)
			return
		}
	}
	b.hasJava = true
}

// mavenCondition returns the condition under which Maven activates the platform's profile.
func (p Platform) mavenCondition() string {
	system, arch := "<name>"+p.OS+"</name>", strings.ReplaceAll(p.Arch, "arm64", "aarch64")
	switch p.OS {
	case "windows":
		system = "<family>windows</family>"
	case "darwin":
		system, arch = "<family>mac</family>", strings.ReplaceAll(arch, "amd64", "x86_64")
	}
	return system + "<arch>" + arch + "</arch>"
}

func (b *Builder) platformJar(p Platform, program []byte) error {
	if !b.hasJava {
		return nil
	}
	// The checksum names the folder into which the program is unpacked, so that two builds of one version are never confused.
	folder := "META-INF/helenus/" + p.String() + "/"
	content := []archive.Entry{p.program(folder, program), file(folder+"sha256", fmt.Appendf(nil, "%x", sha256.Sum256(program)))}
	return b.jar("-"+p.String(), fmt.Appendf(nil, platformPOM, p, b.Version), content)
}

func (b *Builder) mainJar() error {
	if !b.hasJava {
		return nil
	}
	source, err := b.sources("java", "", "pom.xml")
	if err != nil {
		return err
	}
	pom := source[0].Data
	classes, err := b.compile(pom)
	if err != nil {
		return err
	}
	profiles := []byte("<profiles>")
	for _, p := range b.platforms {
		profiles = fmt.Appendf(profiles, platformProfile, p, p.mavenCondition(), b.Version)
	}
	return b.jar("", bytes.Replace(pom, []byte("<profiles>"), profiles, 1), classes)
}

// compile compiles the Java sources in a temporary folder, and returns the class files.
func (b *Builder) compile(pom []byte) (classes []archive.Entry, err error) {
	dir, err := os.MkdirTemp("", "helenus-jar-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	sources := os.DirFS(filepath.Join(b.Root, "packaging", "java", "src"))
	if err := errors.Join(os.CopyFS(filepath.Join(dir, "src"), sources), os.WriteFile(filepath.Join(dir, "pom.xml"), pom, 0o644)); err != nil {
		return nil, err
	}
	if out, err := exec.Command("mvn", "--batch-mode", "--no-transfer-progress", "--file", dir, "compiler:compile").CombinedOutput(); err != nil {
		return nil, fmt.Errorf("compiling the jar: %w\n%s", err, out)
	}
	return readFiles(filepath.Join(dir, "target", "classes"), "", "io/github/helenusdb/*.class")
}

// jar writes the artifact whose name is "helenus" and the suffix. The jar contains its POM, where Maven's install-file finds it.
func (b *Builder) jar(suffix string, pom []byte, content []archive.Entry) error {
	licences, err := b.licences("META-INF/", suffix != "")
	if err != nil {
		return err
	}
	module := mavenGroup + strings.ReplaceAll(suffix, "-", ".")
	metadata := []archive.Entry{
		file("META-INF/MANIFEST.MF", fmt.Appendf(nil, "Manifest-Version: 1.0\nAutomatic-Module-Name: %s\nImplementation-Version: %s\n", module, b.Version)),
		file("META-INF/maven/"+mavenGroup+"/helenus"+suffix+"/pom.xml", pom),
	}
	return b.write(suffix+".jar", b.Packer.Zip, slices.Concat(metadata, licences, content))
}
