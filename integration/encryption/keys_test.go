package encryption

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

const allHaveKey = "No file in the node's folders is plain or needs another key"

// files returns a list of keys for configure, and makes the key files that are missing.
func (s *site) files(names ...string) string {
	var entries []string
	for _, name := range names {
		if _, err := os.Stat(s.path(name)); err != nil {
			s.helenus("keygen " + name)
		}
		entries = append(entries, "{file: "+s.path(name)+"}")
	}
	return "[" + strings.Join(entries, ", ") + "]"
}

// restart checks that nodetool checkup expects the node to start, and that it does so with all rows.
func (s *site) restart() {
	s.Helper()
	s.refuses("nodetool checkup", "ok       start") // other checks are unsafe
	s.kill()
	s.start()
	s.checkRows(s.node.Address)
}

// transit stands in for Vault's transit engine.
type transit struct {
	source   string // the entry of encryption_at_rest
	sealed   atomic.Bool
	version  atomic.Int32 // only the newest version of the key decrypts
	renewals atomic.Int32
	kept     sync.Map
}

func (s *site) newTransit() *transit {
	v := new(transit)
	server := httptest.NewServer(v)
	s.Cleanup(server.Close)
	s.put("token", "a token")
	v.source = fmt.Sprintf("{vault: {address: %q, transit_key: k, token_file: %s}}", server.URL, s.path("token"))
	return v
}

func (v *transit) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var asked struct{ Plaintext, Ciphertext string }
	_ = json.NewDecoder(r.Body).Decode(&asked) // the node notices a wrong answer
	prefix := fmt.Sprintf("vault:v%d:", v.version.Load())
	switch plain, known := v.kept.Load(asked.Ciphertext); {
	case v.sealed.Load():
		http.Error(w, `{"errors": ["sealed"]}`, http.StatusServiceUnavailable)
	case r.URL.Path == "/v1/auth/token/renew-self":
		v.renewals.Add(1)
		fmt.Fprint(w, `{"auth": {"lease_duration": 1}}`)
	case asked.Plaintext != "":
		text := prefix + rand.Text()
		v.kept.Store(text, asked.Plaintext)
		fmt.Fprintf(w, `{"data": {"ciphertext": %q}}`, text)
	case known && strings.HasPrefix(asked.Ciphertext, prefix):
		fmt.Fprintf(w, `{"data": {"plaintext": %q}}`, plain)
	default:
		http.Error(w, `{"errors": ["too old"]}`, http.StatusBadRequest)
	}
}

// TestLostKey overwrites the only copy of a key under a node that has rows in SSTables, in a snapshot, in the audit log, in the undo window and
// in memory.
func TestLostKey(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.configure(s.files("node.key"), "audit_logging_options: {enabled: true}", "undo_window: 1h")
	s.start()
	s.write(20)
	s.helenus("nodetool snapshot -t monday")
	s.restart()
	s.write(5)
	s.must(os.Remove(s.path("node.key")))
	s.helenus("keygen node.key")
	s.refuses("nodetool checkup", "would not start now")
	s.refuses("nodetool reloadencryption", "--lost-key")
	s.helenus("nodetool reloadencryption --lost-key")
	s.helenus("nodetool encryptionstatus", allHaveKey)
	s.restart()
	s.helenus("sstable dump --key-file node.key data/shop/items-*/snapshots/monday", value(7))
}

// TestKeyServices moves a node between two services whose keys have the same name, and then retires a version of the key too early.
func TestKeyServices(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	old, next := s.newTransit(), s.newTransit()
	use := func(keys string) {
		s.configure("["+keys+"]", "audit_logging_options: {enabled: true, included_categories: DDL}")
	}
	use(old.source)
	s.start()
	use(`{command: [sh, -c, "printf %040d $$"]}, ` + old.source)
	s.refuses("nodetool reloadencryption", "another key at each call")
	use(next.source + ", " + old.source)
	s.helenus("nodetool reloadencryption")
	s.helenus("nodetool reencrypt", allHaveKey)
	use(next.source)
	s.helenus("nodetool reloadencryption")
	harness.Await(t, "the token is renewed again and again", func() bool { return next.renewals.Load() > 3 })
	s.write(10)
	s.helenus("nodetool disableauditlog")
	s.restart()

	next.version.Add(1)
	s.refuses("nodetool reloadencryption", "too old")
	s.helenus("nodetool reloadencryption --lost-key")
	s.restart()
}

// TestWouldStart breaks each thing that a start needs under a running node. The checkup, the metric and a real start must agree.
func TestWouldStart(t *testing.T) {
	t.Parallel()
	const late, mistake = 75, 78
	s := newSite(t)
	v := s.newTransit()
	with := func(line string) func() {
		return func() {
			s.configure("["+v.source+"]", "feed_sinks: {hook: {webhook: 'http://127.0.0.1:1', secret_file: missing}}", line)
		}
	}
	with("")()
	s.start()
	s.write(3)
	for _, x := range []struct {
		text  string
		code  int
		spoil func()
	}{
		{"sealed", late, func() { v.sealed.Store(true) }},
		{"a token has", late, func() { s.put("token", "") }},
		{"exit status 1", late, func() { s.configure("[{command: ['false']}]") }},
		{"no.pem", late, with("client_encryption_options: {enabled: true, keystore: no.pem}")},
		{"no.password", late, with("superuser_password_file: no.password")},
		{"no.secret", late, with("internode_secret_file: no.secret\nseed_provider: 127.0.0.1")},
		{"num_tokens", mistake, with("num_tokens: many")},
		{"saved cluster name", 1, with("cluster_name: another")},
		{"is encrypted with the key vault:", 1, func() { s.put("cassandra.yaml", "") }},
	} {
		s.checkMetric("would_start", "1")
		x.spoil()
		s.refuses("nodetool checkup", "would not start now", x.text)
		s.checkMetric("would_start", "0")
		s.kill()
		out, err := s.try("start --config cassandra.yaml --data-dir data --port 0 --admin-port 0")
		if end, ok := errors.AsType[*exec.ExitError](err); !ok || end.ExitCode() != x.code || !strings.Contains(out, x.text) {
			t.Errorf("want status %d and %q: %v", x.code, x.text, err)
		}
		v.sealed.Store(false)
		s.put("token", "a token")
		with("")()
		s.start()
	}
	s.restart()
	s.putExpiredCertificate("old.pem")
	with("client_encryption_options: {enabled: true, keystore: " + s.path("old.pem") + "}")()
	s.refuses("nodetool checkup", "has expired on 2001-09-09")
}

func (s *site) putExpiredCertificate(name string) {
	key, fields := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), &x509.Certificate{NotAfter: time.Unix(1e9, 0)}
	certificate, err := x509.CreateCertificate(rand.Reader, fields, fields, key.Public(), key)
	s.must(err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	s.must(err)
	text := func(kind string, b []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: b}))
	}
	s.put(name, text("PRIVATE KEY", private)+text("CERTIFICATE", certificate))
}

// checkMetric fails the test unless the value of one of Helenus's own metrics matches a pattern.
func (s *site) checkMetric(name, pattern string) {
	s.Helper()
	if !regexp.MustCompile(`(?m)^helenus_` + name + `(\{.*\})? ` + pattern + `$`).MatchString(s.get("/metrics")) {
		s.Errorf("the metric %s is not %s", name, pattern)
	}
}

// TestRotationAfterRestore removes exactly what nodetool reencrypt names. That must end the rotation, and cost no row.
func TestRotationAfterRestore(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.start()
	s.write(10)
	s.helenus("nodetool snapshot -t monday")
	s.query(s.node.Address, "CREATE TABLE shop.later (k int PRIMARY KEY)", "INSERT INTO shop.later (k) VALUES (1)")
	s.helenus("nodetool drain")
	s.kill()
	for _, snapshot := range s.glob("data/*/*/snapshots/monday") {
		table := filepath.Join(snapshot, "../..")
		s.must(errors.Join(os.Rename(snapshot, s.path("saved")), os.RemoveAll(table), os.Rename(s.path("saved"), table)))
	}
	s.configure(s.files("new.key", "node.key"))
	s.start()
	s.helenus("nodetool encryptionstatus -F json", "schema.cql")
	var removed []string
	harness.Await(t, "the rotation ends", func() bool {
		out := s.helenus("nodetool reencrypt")
		_, places, _ := strings.Cut(out, "Look in ")
		places, _, _ = strings.Cut(places, "\n")
		for place := range strings.SplitSeq(places, ", ") {
			s.must(os.RemoveAll(place))
			removed = append(removed, path.Base(place))
		}
		return strings.Contains(out, allHaveKey)
	})
	s.contains(fmt.Sprint(removed), "later-", "metadata.log.replaced")
	s.configure(s.files("new.key"))
	s.restart()
}

// TestRotationBesideUndoWindow checks that the operator is not told to remove the history, whose later part would be lost too.
func TestRotationBesideUndoWindow(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.configure(s.files("node.key"), "undo_window: 1h")
	s.start()
	s.write(10)
	s.helenus("nodetool snapshot -t undo shop")
	s.restart()
	s.configure(s.files("new.key", "node.key"), "undo_window: 1h")
	s.helenus("nodetool reloadencryption")
	s.helenus("nodetool reencrypt", "belong to the undo window", "snapshots/undo")
	s.helenus("nodetool clearsnapshot --all")
	if out := s.helenus("nodetool encryptionstatus", "undo_window: 0s"); strings.Contains(out, "Look in") {
		t.Errorf("the history is taken for a copy:\n%s", out)
	}
	s.configure(s.files("new.key", "node.key"), "undo_window: 0s")
	s.restart()
	s.helenus("nodetool encryptionstatus", allHaveKey)
	s.configure(s.files("new.key"), "undo_window: 1h")
	s.restart()
}

// TestRotationWhileDiskIsAway checks that a node remembers an unmounted disk across a restart, and forgets it when the disk is back.
func TestRotationWhileDiskIsAway(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.data = ""
	use := func(keys ...string) {
		s.configure(s.files(keys...), "disk_failure_policy: best_effort", "data_file_directories: ["+s.path("data")+", "+s.path("second")+"]")
	}
	use("node.key")
	s.start()
	for range 3 {
		s.write(5)
		s.helenus("nodetool flush")
	}
	s.kill()
	s.glob("second/shop/*/*-Data.db")
	s.must(os.Rename(s.path("second"), s.path("unmounted")))
	use("new.key", "node.key")
	s.start()
	s.kill()
	s.start()
	if out := s.helenus("nodetool reencrypt", "second is away"); strings.Contains(out, allHaveKey) {
		t.Error(out)
	}
	use("new.key")
	s.refuses("nodetool reloadencryption", "second is away")
	s.kill()
	s.copyTables("second", "unmounted")
	s.must(errors.Join(os.RemoveAll(s.path("second")), os.Rename(s.path("unmounted"), s.path("second"))))
	use("new.key", "node.key")
	s.start()
	s.helenus("nodetool reencrypt", allHaveKey)
	use("new.key")
	s.restart()
}

// TestDiskComesBack mounts a disk over the SSTables that a node has written while the disk was away. The node must not take the disk's
// SSTables for a restored snapshot, and give up the hidden ones.
func TestDiskComesBack(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.data = ""
	s.configure(s.files("node.key"), "disk_failure_policy: best_effort", "data_file_directories: ["+s.path("data")+", "+s.path("second")+"]")
	for _, aside := range []string{"disk", "hidden"} {
		s.start()
		for range 3 {
			s.write(5)
			s.helenus("nodetool disableautocompaction")
			s.helenus("nodetool flush shop")
		}
		s.kill()
		s.glob("second/shop/*/*-Data.db")
		s.must(os.Rename(s.path("second"), s.path(aside)))
	}
	s.must(os.Rename(s.path("disk"), s.path("second")))
	for range 2 {
		s.contains(fmt.Sprint(s.tryStart()), "beneath the mount point")
	}
	s.copyTables("hidden", "second")
	s.start()
	s.checkRows(s.node.Address)
}

// copyTables copies the tables' folders from one data directory of the site into another.
func (s *site) copyTables(from, to string) {
	for _, table := range s.glob(from + "/*/*") {
		s.must(os.CopyFS(s.path(to)+strings.TrimPrefix(table, s.path(from)), os.DirFS(table)))
	}
}
