package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// optionalSteps are the steps that .ci/run leaves out if no change can affect them.
const optionalSteps = "console-test packages-test golden chart pylint console-lint jslint actionlint"

// TestSelection runs .ci/select in a real repository. Each case begins at the commit "base", and has a script that makes the change.
func TestSelection(t *testing.T) {
	script, err := filepath.Abs("../../.ci/select")
	must(t, err)
	const prelude = `
		add() { for file; do mkdir -p "$(dirname "$file")"; echo "$file" >>"$file"; done; }
		commit() { git add -A; git -c user.name=test -c user.email=test@example.com commit -qm change; }
		git init -q; add docs/chart/values.yaml cluster/ring/ring.go; commit; git tag base
	`
	for _, c := range []struct{ name, change, base, want string }{
		{"no base", "add README.md; commit", "", optionalSteps},
		{"unknown base", "add README.md; commit", strings.Repeat("0", 40), optionalSteps},
		{"no change", "", "base", optionalSteps},
		{"no repository", "rm -rf .git; add README.md", "base", optionalSteps},
		{"unknown folder", "add README.md cluster/new/new.go; commit", "base", optionalSteps},
		{"name that git quotes", `add 'docs/chart/a"b'; commit`, "base", optionalSteps},
		{"Makefile", "add Makefile; commit", "base", optionalSteps},
		{"script of CI", "add .ci/select; commit", "base", optionalSteps},
		{"dependency", "add integration/go.mod; commit", "base", optionalSteps},
		{"pages", "add README.md docs/cql.md; commit", "base", ""},
		{"package of cluster", "add cluster/ring/ring.go; commit", "base", ""},
		{"schema", "add cql/schema/schema.go; commit", "base", "golden"},
		{"admin API", "add cluster/admin/views.go; commit", "base", "console-test packages-test golden"},
		{"earlier commit", "add .github/workflows/ci.yml; commit; add README.md; commit", "base", "actionlint"},
		{"uncommitted change", "add docs/chart/values.yaml", "base", "chart"},
		{"untracked file", "add integration/bench/new.py", "base", "pylint"},
		{"deleted file", "git rm -q docs/chart/values.yaml; commit", "base", "chart"},
		{"file that was moved away", "git mv docs/chart/values.yaml docs/values.md; commit", "base", "chart"},
	} {
		t.Run(c.name, func(t *testing.T) {
			// No table has the step "new", so it must always run.
			cmd := exec.CommandContext(t.Context(), "bash", "-ec", prelude+c.change+"\n"+`"$0" "$1" new `+optionalSteps, script, c.base)
			cmd.Dir = t.TempDir()
			cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1", "GIT_CEILING_DIRECTORIES=" + filepath.Dir(cmd.Dir)}
			var reasons strings.Builder
			cmd.Stderr = &reasons
			out, err := cmd.Output()
			chosen := strings.Fields(string(out))
			if err != nil || !slices.Equal(chosen, strings.Fields("new "+c.want)) {
				t.Fatalf("the steps are %v, want new and %q: %v\n%s", chosen, c.want, err, &reasons)
			}
			for step := range strings.FieldsSeq(optionalSteps) {
				if strings.Contains(reasons.String(), "left out: make "+step+", because") == slices.Contains(chosen, step) {
					t.Errorf("the report is wrong about %s:\n%s", step, &reasons)
				}
			}
		})
	}
}

// TestFaultInOptionalStep changes a file of each optional step, and lets that step's tool fail. CI must fail then, and pass if only a page
// has changed.
func TestFaultInOptionalStep(t *testing.T) {
	s := newSandbox(t)
	// This stand-in fails for the calls that contain FAULTY, so the order of the steps does not matter.
	const faulty = `case "$name $*" in *"$FAULTY"*) echo "the fault is found"; exit 1 ;; esac` + "\nset -C\n"
	must(t, os.WriteFile(filepath.Join(s.dir, "stand-in"), []byte(strings.Replace(standIn, "set -C\n", faulty, 1)), 0o755))
	for _, c := range []struct{ changed, tool string }{
		{"cluster/instance/console/views.go", "npm test"},
		{"cluster/instance/console/page/src/app.tsx", "npm run -s check"},
		{"packaging/python/helenus/__init__.py", "pytest -q"},
		{"packaging/node/index.js", "vitest run"},
		{"packaging/java/src/Helenus.java", "surefire:test"},
		{"storage/sstable/reader.go", "invariants,golden"},
		{"docs/chart/values.yaml", "TestManifests"},
		{"integration/bench/embed.py", "ruff check"},
		{"integration/tutorial/notes.mjs", "eslint notes"},
		{".github/workflows/ci.yml", "actionlint "},
	} {
		s.env = []string{"CI_BASE=base", "CHANGED=" + c.changed, "FAULTY=" + c.tool}
		if _, out, err := s.run(t, noFailure, ".ci/run"); err == nil || !strings.Contains(out, "the fault is found") {
			t.Errorf("after a change to %s, CI misses a failure of %s: %v\n%s", c.changed, c.tool, err, out)
		}
	}

	s.env = []string{"CI_BASE=base", "CHANGED=README.md", "FAULTY=npm"}
	calls, out := s.pass(t, ".ci/run")
	for step := range strings.FieldsSeq(optionalSteps) {
		if !strings.Contains(out, "left out: make "+step) {
			t.Errorf("CI does not say that it has left out %s:\n%s", step, out)
		}
	}
	for _, always := range []string{"-tags invariants -parallel 4 ./...", "-count=1 -parallel 4 ./...", "golangci-lint run", "./shapes", "gofmt -l"} {
		if !slices.ContainsFunc(calls, func(c call) bool { return strings.Contains(c.String(), always) }) {
			t.Errorf("CI has left out %s: %v", always, calls)
		}
	}
}
