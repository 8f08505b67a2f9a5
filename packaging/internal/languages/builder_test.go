package languages

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/packaging/internal/archive"
)

// platformNames says what pip, npm and Java call each platform.
var platformNames = []struct {
	Platform
	pip, npmOS, npmCPU, javaOS, javaArch string
}{
	{Platform{"linux", "amd64"}, "musllinux_1_1_x86_64", "linux", "x64", "Linux", "amd64"},
	{Platform{"linux", "arm64"}, "manylinux_2_17_aarch64", "linux", "arm64", "Linux", "aarch64"},
	{Platform{"darwin", "amd64"}, "macosx_13_0_x86_64", "darwin", "x64", "Mac OS X", "x86_64"},
	{Platform{"darwin", "arm64"}, "macosx_15_0_arm64", "darwin", "arm64", "Mac OS X", "aarch64"},
	{Platform{"windows", "amd64"}, "win_amd64", "win32", "x64", "Windows 11", "amd64"},
	{Platform{"windows", "arm64"}, "win_arm64", "win32", "arm64", "Windows 11", "aarch64"},
	{Platform{"freebsd", "amd64"}, "freebsd_14_1_release_amd64", "freebsd", "x64", "FreeBSD", "amd64"},
	{Platform{"freebsd", "arm64"}, "freebsd_14_1_release_arm64", "freebsd", "arm64", "FreeBSD", "aarch64"},
}

// printProgram is a Java program that prints the content of the program which the jar chooses for a platform.
const printProgram = `class Print { public static void main(String[] args) throws Exception {
	System.setProperty("os.name", args[0]);
	System.setProperty("os.arch", args[1]);
	System.out.print(java.nio.file.Files.readString(io.github.helenusdb.Helenus.program()));
}}`

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run runs a command in a folder, and returns its output followed by its error.
func run(dir, name string, args ...string) string {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "HELENUS_BIN=", "XDG_CACHE_HOME="+dir)
	out, err := cmd.CombinedOutput()
	if err != nil {
		return string(out) + err.Error()
	}
	return string(out)
}

// TestEachPlatformGetsItsProgram packs a small stand-in program for each platform, and lets pip, npm and Java choose among the packages.
func TestEachPlatformGetsItsProgram(t *testing.T) {
	out := t.TempDir()
	b := &Builder{Root: "../../..", Version: "1.2.3", Packer: archive.Packer{Time: time.Now()}, hasJava: true}
	b.Create = func(name string) (*os.File, error) { return os.Create(filepath.Join(out, name)) }
	for _, p := range platformNames {
		standIn := filepath.Join(t.TempDir(), "program")
		must(t, os.WriteFile(standIn, []byte(p.String()), 0o600))
		must(t, b.Add(p.Platform, standIn))
	}
	must(t, b.Finish())
	must(t, os.WriteFile(filepath.Join(out, "Print.java"), []byte(printProgram), 0o600))
	wantAdvice := func(got string) {
		t.Helper()
		if !strings.Contains(got, "no program for") || !strings.Contains(got, "HELENUS_BIN") {
			t.Errorf("a platform without a program gets:\n%s", got)
		}
	}
	wantAdvice(run(out, "java", "-cp", "*", "Print.java", "AIX", "ppc64"))
	withAll := t.TempDir()
	t.Log(run(withAll, "npm", "install", "--offline", "--prefix", ".", filepath.Join(out, "helenus-1.2.3-npm-all.tgz")))
	for _, p := range platformNames {
		dir := t.TempDir()
		t.Log(run(dir, "python3", "-m", "pip", "install", "--no-index", "--find-links", out, "--no-deps", "--platform", p.pip, "--target", ".", "helenus"))
		t.Log(run(dir, "npm", "install", "--offline", "--prefix", ".", "--os", p.npmOS, "--cpu", p.npmCPU, filepath.Join(out, "helenus-1.2.3-npm.tgz")))
		const node = `const [, platform, arch] = process.argv, { program } = require("helenus");
			Object.defineProperties(process, { platform: { value: platform }, arch: { value: arch } });
			process.stdout.write(fs.readFileSync(program()))`
		wantAdvice(run(dir, "node", "-e", node, "aix", "ppc64"))
		got := []string{run(dir, "node", "-e", node, p.npmOS, p.npmCPU), run(out, "java", "-cp", "*", "Print.java", p.javaOS, p.javaArch)}
		got = append(got, run(withAll, "node", "-e", node, p.npmOS, p.npmCPU))
		if p.OS == "freebsd" {
			wantAdvice(run(dir, "python3", "-m", "helenus"))
		} else {
			got = append(got, run(dir, "sh", "-c", "cat helenus/bin/*"))
		}
		if slices.ContainsFunc(got, func(program string) bool { return program != p.String() }) {
			t.Errorf("on %s, Node.js, Java and Python get %q", p.Platform, got)
		}
		if installed, err := os.ReadDir(filepath.Join(dir, "node_modules", "@helenusdb")); len(installed) != 1 {
			t.Errorf("on %s, npm installs %v: %v", p.Platform, installed, err)
		}
	}
}
