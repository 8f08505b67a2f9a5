package main

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// standIn takes the place of each program that builds, installs or tests. Of the real work it does only what later commands rely on.
// A call that checks something is written to the next free number in the folder CHECKS, and fails if that number is FAILING_CHECK.
const standIn = `#!/bin/sh
name=${0##*/}
place() { [ -e "$2" ] || { mkdir -p "${2%/*}" && ln -s "$SANDBOX/$1" "$2"; }; }
case "$name $*" in
"go -C integration run -trimpath ./campaign"*) shift 5; cd integration; exec "$RUNNER" "$@" ;;
"go env GOROOT") echo "$SANDBOX/goroot"; exit ;;
"go env "*) echo linux; exit ;;
"cassandra status") echo running; exit ;;
"cassandra start") echo 127.0.0.1:9042; exit ;;
"go build -o /dev/null "*) ;;
"go build "*" ./...") ;;
"go build "*) while [ "$1" != -o ]; do shift; done; place stand-in "$2"; exit ;;
"go install "*) place stand-in "$GOBIN/gotestsum"; exit ;;
"python3 -m venv "*) place venv "$3/bin"; exit ;;
"uv venv"*) place venv .venv/bin; exit ;;
"micromamba "*) while [ "$1" != -p ]; do shift; done; place venv "$2/bin"; exit ;;
"python bench/embed.py "*) : >"$4"; exit ;;
"mvn "*dependency:*) [ -z "${KAFKA_JARS-}" ] || mkdir -p "$KAFKA_JARS"; exit ;;
"go run -trimpath ./local "*) mkdir -p ../bin/packages ;;
"gotestsum --"*) for word; do case $word in *.json) : >"$word" ;; esac; done ;;
"python -c "* | "npm ci "* | "npm install "* | "uv pip "* | "mvn "*install-file* | "gotestsum tool "*) exit ;;
"git diff "*) printf '%s' "${CHANGED-}"; exit ;;
pip\ * | git\ * | tar\ * | wine* | cassandra\ *) exit ;;
esac
set -C
n=0
until { printf '%s\n' "$PWD" "${TEST_SEEDS-}" "$name" "$@" >"$CHECKS/$n"; } 2>/dev/null; do n=$((n + 1)); done
[ "$name" = gofmt ] || echo "the stand-in for $name has run"
[ $n != "$FAILING_CHECK" ]
`

// The programs that a recipe finds in the sandbox. The real ones only handle files and text, so no recipe can reach the network.
const (
	realPrograms = "awk bash cat cp cut dirname echo env grep id ln make mkdir mktemp mv nice rm sed sh sort tail touch xargs"
	stoodIn      = "age azurite-blob chromium docker eslint git go gofmt gradle helenus micromamba minio mvn node npm npx pnpm promtool publint python3 " +
		"tar tsc unshare vault vitest wine wineserver yarn"
	// installed are the programs of a virtual environment of Python, or of one of micromamba.
	installed = "actionlint cqlsh golangci-lint gradle helenus helm medusa mypy pip pytest python ruff twine uv"
)

// runnerVariable makes the test program act as the command campaign.
const runnerVariable = "TEST_AS_CAMPAIGN"

func TestMain(m *testing.M) {
	if os.Getenv(runnerVariable) != "" {
		main()
		return
	}
	os.Exit(m.Run())
}

// sandbox is a copy of the repository's recipes, scripts and tests, in which stand-ins have replaced the programs that they call.
type sandbox struct {
	dir, root string
	// env has more variables for each command. The stand-in for git names the file in CHANGED as the only one that has changed.
	env []string
}

// call is one run of a stand-in that checks something.
type call struct {
	dir, seeds string
	words      []string
}

func (c call) String() string { return strings.Join(c.words, " ") }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newSandbox(t *testing.T) *sandbox {
	s := &sandbox{dir: t.TempDir()}
	s.root = filepath.Join(s.dir, "project")
	write := func(name, text string) {
		must(t, os.MkdirAll(filepath.Dir(name), 0o755))
		must(t, os.WriteFile(name, []byte(text), 0o755))
	}
	link := func(target, name string) {
		must(t, os.MkdirAll(filepath.Dir(name), 0o755))
		must(t, os.Symlink(target, name))
	}
	source, err := filepath.Abs("../..")
	must(t, err)
	must(t, fs.WalkDir(os.DirFS(source), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", ".cache", "bin", "node_modules", "testdata", "helenus-data", "helenus-cluster"}, d.Name()):
			return fs.SkipDir
		case d.IsDir():
			return os.MkdirAll(filepath.Join(s.root, name), 0o755)
		case strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") && d.Name() != "version.go", !d.Type().IsRegular():
			return nil
		}
		text, err := os.ReadFile(filepath.Join(source, name))
		write(filepath.Join(s.root, name), string(text))
		return err
	}))
	program := filepath.Join(s.dir, "stand-in")
	write(program, standIn)
	for name := range strings.FieldsSeq(realPrograms) {
		found, err := exec.LookPath(name)
		must(t, err)
		link(found, filepath.Join(s.dir, "real", name))
	}
	for name := range strings.FieldsSeq(stoodIn) {
		link(program, filepath.Join(s.dir, "path", name))
	}
	for name := range strings.FieldsSeq(installed) {
		link(program, filepath.Join(s.dir, "venv", name))
	}
	cassandra := filepath.Join(s.root, "integration/oracle/cassandra")
	must(t, os.Remove(cassandra))
	link(program, cassandra)
	for _, name := range []string{
		"shared/golden-sstables/README", "goroot/src/internal/syscall/windows/at_windows.go",
		"project/.cache/platforms/wine/drive_c/windows/system32/bcryptprimitives.dll", "project/bin/release/README",
		"project/.cache/jslint/node_modules/README", "project/cluster/instance/console/page/node_modules/README",
	} {
		write(filepath.Join(s.dir, name), "")
	}
	return s
}

// noFailure is the number of no check.
const noFailure = -1

// run runs a command at the root of the sandbox. The check that has the number "failing" fails.
func (s *sandbox) run(t *testing.T, failing int, command ...string) (calls []call, out string, err error) {
	folder := t.TempDir()
	self, err := os.Executable()
	must(t, err)
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir = s.root
	cmd.Env = []string{
		fmt.Sprintf("PATH=%s/path:%[1]s/real", s.dir), "HOME=" + s.dir, "TMPDIR=" + s.dir, "SANDBOX=" + s.dir, "CHECKS=" + folder,
		"FAILING_CHECK=" + strconv.Itoa(failing), "RUNNER=" + self, runnerVariable + "=1",
	}
	cmd.Env = append(cmd.Env, s.env...)
	output, err := cmd.CombinedOutput()
	for {
		text, missing := os.ReadFile(filepath.Join(folder, strconv.Itoa(len(calls))))
		if missing != nil {
			return calls, string(output), err
		}
		lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
		calls = append(calls, call{lines[0], lines[1], lines[2:]})
	}
}

// pass runs a command whose stand-ins all succeed.
func (s *sandbox) pass(t *testing.T, command ...string) (calls []call, out string) {
	t.Helper()
	calls, out, err := s.run(t, noFailure, command...)
	if err != nil {
		t.Fatalf("%v fails although no stand-in does: %v\n%s", command, err, out)
	}
	return calls, out
}
