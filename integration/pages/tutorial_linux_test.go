package pages

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/integration/feeds"
	"github.com/helenusdb/helenus/integration/start"
)

var (
	// fenced is a block of the tutorial: a file below its link, or commands with their output.
	fenced = regexp.MustCompile("(?s)(?:\\[([\\w.]+)\\]\\(([^)]+)\\):\n\n)?```(\\w*)\n(.*?)```")
	// fetches are the commands that set a language up. Most need a registry, which the page's network does not reach.
	fetches = regexp.MustCompile(`^(go mod|python3 -m venv|venv/bin/pip|mvn|npm|make|for jar) `)
	// beyondGo are the programs that only make tutorial runs.
	beyondGo = regexp.MustCompile(`^(venv/bin/python|java|node) `)
	// needsKafka are the commands that only make feeds runs.
	needsKafka = regexp.MustCompile(`^(go run \. -n|helenus nodetool feeds)`)
	// noHardware is what the Java driver says in a network that has only loopback.
	noHardware = regexp.MustCompile(`.*MacAddressUtil.*\n.*usable hardware address.*\n`)
)

// tutorials maps each page that shows files and the output of its commands to the folder of those files.
var tutorials = map[string]string{"tutorial.md": "tutorial", "feeds.md": "feeds/example"}

// whole is set by make tutorial.
var whole = os.Getenv("TUTORIAL") == "whole"

// step is a file of the tutorial with its text, or a command with its output.
type step struct{ file, link, command, text string }

func steps(t *testing.T, page string) (all []step) {
	for _, m := range fenced.FindAllStringSubmatch(page, -1) {
		switch {
		case m[1] != "":
			all = append(all, step{file: m[1], link: m[2], text: m[4]})
		case m[3] == "console":
			for _, part := range strings.Split("\n"+m[4], "\n$ ")[1:] {
				command, output, _ := strings.Cut(part, "\n")
				all = append(all, step{command: command, text: output})
			}
		case m[3] != "json" && m[3] != "yaml": // such a block only shows a form
			t.Errorf("this block is neither a file nor commands:\n%s", m[0])
		}
	}
	return all
}

func TestTutorialShowsItsFiles(t *testing.T) {
	for page, folder := range tutorials {
		checkFiles(t, page, filepath.Join(start.Root(), "integration", folder))
	}
}

func checkFiles(t *testing.T, page, folder string) {
	docs := filepath.Join(start.Root(), "docs")
	shown := []string{"eslint.config.mjs"}
	for _, s := range steps(t, readFile(t, docs, page)) {
		if s.file == "" {
			continue
		}
		shown = append(shown, s.file)
		if filepath.Join(docs, s.link) != filepath.Join(folder, s.file) || s.text != readFile(t, folder, s.file) {
			t.Errorf("%s does not show and link %s as it is", page, s.file)
		}
	}
	files, err := os.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if !f.IsDir() && !slices.Contains(shown, f.Name()) {
			t.Errorf("%s lacks %s", page, f.Name())
		}
	}
}

// besideClone returns an empty folder from which this repository is ../helenus, as the tutorial asks of its reader.
func besideClone(t *testing.T) string {
	parent := t.TempDir()
	dir := filepath.Join(parent, "work")
	if err := errors.Join(os.Mkdir(dir, 0o755), os.Symlink(start.Root(), filepath.Join(parent, "helenus"))); err != nil {
		t.Fatal(err)
	}
	return dir
}

// prepareTutorial runs, as they are printed, those commands of a page that need a registry. It returns the variables that the page's other
// commands need.
func prepareTutorial(t *testing.T, page, dir string) []string {
	fetchEnv := os.Environ()
	run := func(line string) string {
		cmd := exec.Command("sh", "-c", line)
		cmd.Dir, cmd.Env = dir, fetchEnv
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	if !whole { // the second tier prefers the modules that this machine has, so that a new release of a driver cannot fail it
		fetchEnv = append(fetchEnv, "GOPROXY=file://"+run("go env GOMODCACHE")+"/cache/download,"+run("go env GOPROXY"))
	}
	var files []string
	for _, s := range steps(t, readFile(t, page)) {
		switch {
		case s.file != "":
			s.write(t, dir)
			files = append(files, s.file)
		// The manual of an earlier release takes Helenus from a registry, but its programs are to be tested with this repository.
		case strings.HasPrefix(s.command, "go mod init") && filepath.Dir(page) != filepath.Join(start.Root(), "docs"):
			run(s.command + " && go mod edit -replace github.com/helenusdb/helenus=../helenus")
		case strings.HasPrefix(s.command, "go mod "), whole && fetches.MatchString(s.command):
			run(s.command)
		}
	}
	run("rm " + strings.Join(files, " ")) // the reader gets each at its step
	env := []string{"GOPROXY=off", "TUTORIAL=" + os.Getenv("TUTORIAL"), feeds.JarsVariable + "=" + os.Getenv(feeds.JarsVariable)}
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOFLAGS", "GOTOOLCHAIN", "CGO_ENABLED"} {
		env = append(env, name+"="+run("go env "+name))
	}
	return env
}

func (s step) write(t *testing.T, dir string) {
	if err := os.WriteFile(filepath.Join(dir, s.file), []byte(s.text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// tutorial runs the commands, and compares their output with the page. There "..." stands for any text.
func (r *reader) tutorial(page string) {
	hasKafka := os.Getenv(feeds.JarsVariable) != ""
	if hasKafka {
		broker, err := feeds.NewBroker(feeds.BrokerOptions{Dir: r.TempDir(), Port: "9092", ControllerPort: "9093"})
		if err != nil {
			r.Fatal(err)
		}
		defer broker.Kill()
	}
	for _, s := range steps(r.T, page) {
		switch {
		case !hasKafka && needsKafka.MatchString(s.command):
			r.Log("left to make feeds:", s.command)
		case s.file != "":
			s.write(r.T, ".")
		case !whole && (beyondGo.MatchString(s.command) || fetches.MatchString(s.command) && !strings.HasPrefix(s.command, "go mod ")):
			r.Log("left to make tutorial:", s.command)
		case fetches.MatchString(s.command): // prepareTutorial has run it
		case starts.MatchString(s.command):
			r.start(s.command)
		default:
			r.Log(s.command)
			want := regexp.MustCompile("^" + wording(strings.TrimSpace(s.text)).String() + "$")
			if out := noHardware.ReplaceAllString(r.run(s.command, ""), ""); !want.MatchString(strings.TrimSpace(out)) {
				r.Errorf("%s says:\n%s\nThe page says:\n%s", s.command, out, s.text)
			}
		}
	}
}

// wording matches a text in which "..." stands for anything.
func wording(text string) *regexp.Regexp {
	return regexp.MustCompile("(?s:" + strings.NewReplacer(` \.\.\. `, ".*", `\.\.\.`, ".*").Replace(regexp.QuoteMeta(text)) + ")")
}
