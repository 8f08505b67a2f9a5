//go:build outside

package pages

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// programs returns this build, and the build of an earlier release that make versions names.
func programs(t *testing.T) (current, earlier string) {
	current, err := start.Binary()
	if earlier = os.Getenv("EARLIER_BIN"); err != nil || earlier == "" {
		t.Fatal("this test needs make versions:", err)
	}
	return current, earlier
}

// TestVersionsManual follows the manual of an earlier release: with this build alone, and with the tools of each version against the
// nodes of the other.
func TestVersionsManual(t *testing.T) {
	current, earlier := programs(t)
	root := os.Getenv("EARLIER_MANUAL")
	t.Run("this build", func(t *testing.T) { followManual(t, root, current, current) })
	t.Run("earlier tools", func(t *testing.T) { followManual(t, root, current, earlier) })
	t.Run("earlier nodes", func(t *testing.T) { followManual(t, root, earlier, current) })
}

// TestVersionsFields goes through the requests and answers in which one version has a field that the other lacks.
func TestVersionsFields(t *testing.T) {
	current, earlier := programs(t)
	start.Isolated(t, func(t *testing.T) {
		for name, test := range map[string]func(*reader){"encrypted node": encryptedNode, "upgrade in a migration": upgradeInMigration, "verbs": bareVerbs} {
			t.Run(name, func(t *testing.T) {
				t.Chdir(t.TempDir())
				r := &reader{T: t, exports: fmt.Sprintf("NEW=%q OLD=%q\n", current, earlier)}
				defer r.stop()
				test(r)
			})
		}
	}, "EARLIER_BIN="+earlier, harness.RoomyDisk+"=1")
}

// expect runs a command, whose output must contain a text.
func (r *reader) expect(want, line string) {
	if out := r.run(line, ""); !strings.Contains(out, want) {
		r.Errorf("%s does not say %q:\n%s", line, want, out)
	}
}

// encryptedNode checks that an earlier tool makes a plain backup of an encrypted node only if it is told to.
func encryptedNode(r *reader) {
	r.run("$NEW keygen key", "")
	r.start(`HELENUS_ENCRYPTION_AT_REST="{keys: [{file: $PWD/key}]}" $NEW start`)
	r.run("$NEW cqlsh", shop)
	r.expect("encrypts its files", "! $OLD backup store")
	r.run("! grep -rs hammer store", "")
	if strings.Contains(r.run("$OLD backup --help", ""), "--plain") {
		r.run("$OLD backup store --plain && grep -r hammer store", "")
	}
}

// upgradeInMigration lets an earlier node copy rows by CQL. Its backups are partial only before the switch, and an upgrade does not make
// its copy exact.
func upgradeInMigration(r *reader) {
	const origin = "$NEW start --data-dir origin --listen-address 127.0.0.2 --admin-address 127.0.0.2"
	r.start(origin)
	r.start("$OLD start")
	r.run("$NEW cqlsh 127.0.0.2", shop)
	r.run("$OLD migrate mirror 127.0.0.2 && $OLD migrate copy && $OLD migrate verify", "")
	r.expect(" partial ", "$NEW backup before >/dev/null; [ $? = 3 ] && $NEW backup list before")
	r.expect("Warning:", "$NEW migrate switch || $NEW migrate switch --accept-inexact")
	r.expect(" complete ", "$NEW backup after >/dev/null && $NEW backup list after")
	r.run("$OLD migrate back", "")
	r.halt(syscall.SIGTERM)
	r.start(origin)
	r.start("$NEW start")
	r.run("$OLD migrate verify", "")
	r.expect("may be inexact", "$OLD migrate switch")
}

// reports matches the names of the verbs that change nothing, in the list that a node gives.
var reports = regexp.MustCompile(`"((?:get|status|list|describe)\w*|\w*(?:stats|status|info|histograms|history)|version|ring|layout|vitals|checkup)"`)

// bareVerbs calls the verbs that only report, without arguments. This build must answer each one that the earlier release has answered.
func bareVerbs(r *reader) {
	r.start("$OLD start")
	r.start("$NEW start --data-dir new --listen-address 127.0.0.2 --admin-address 127.0.0.2")
	call := func(method, host, verb string) (string, bool) {
		req, err := http.NewRequestWithContext(r.Context(), method, "http://"+host+":7199/v1/"+verb, strings.NewReader("{}"))
		if err != nil {
			r.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			return err.Error(), false
		}
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		return string(body), err == nil && res.StatusCode == http.StatusOK
	}
	list, _ := call(http.MethodGet, "127.0.0.1", "")
	answered := 0
	for _, m := range reports.FindAllStringSubmatch(list, -1) {
		if _, ok := call(http.MethodPost, "127.0.0.1", m[1]); ok {
			answered++
			if body, ok := call(http.MethodPost, "127.0.0.2", m[1]); !ok {
				r.Errorf("%s now answers %s", m[1], body)
			}
		}
	}
	if answered < 20 {
		r.Errorf("the earlier release has answered only %d verbs of %s", answered, list)
	}
}
