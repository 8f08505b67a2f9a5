//go:build outside

package encryption

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/sstables"
	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// python runs reader.py.
func (s *site) python(args ...string) (string, error) {
	return s.run(exec.Command("python", append([]string{filepath.Join(start.Root(), "integration", "encryption", "reader.py")}, args...)...))
}

// TestPythonReader kills a node again and again, and keeps each image. Some starts use an older image, as a cloned machine would, and so
// write other bytes to the same places.
func TestPythonReader(t *testing.T) {
	s := newSite(t)
	var images []string
	rows := map[string]int{}
	for i := range 24 {
		s.configure("[{file: "+s.path("node.key")+"}]", "commitlog_segment_size: 1MiB", "commitlog_sync: "+[]string{"periodic", "batch"}[i%2])
		s.start()
		if s.write(20 + i); i%5 == 0 {
			s.helenus("nodetool flush")
		}
		s.query(s.node.Address, fmt.Sprintf("ALTER TABLE shop.items WITH comment = '%d'", i))
		s.checkRows(s.node.Address)
		s.kill()
		image := fmt.Sprint("image", i)
		images, rows[image] = append(images, image), s.rows
		if s.must(os.CopyFS(s.path(image), os.DirFS(s.path("data")))); i%3 == 2 {
			s.must(errors.Join(os.RemoveAll(s.path("data")), os.CopyFS(s.path("data"), os.DirFS(s.path(images[i-2])))))
			s.rows = rows[images[i-2]]
		}
	}
	out, err := s.python(append([]string{"nonces", "node.key"}, images...)...)
	if s.must(err); strings.Contains(out, "; 0 blocks") {
		t.Errorf("no block was written twice, so the images prove nothing: %s", out)
	}
	t.Log(out)

	_, err = s.python("decrypt", "node.key", "data", "by-python")
	s.must(err)
	s.helenus("decrypt --key node.key data by-helenus")
	if !maps.EqualFunc(s.contents("by-python"), s.contents("by-helenus"), bytes.Equal) {
		t.Error("the two readers differ")
	}
	s.helenus("sstable dump by-python/shop/items-*", value(7))
	s.checkChangedBlocks("shop/items-*/*-Data.db", 4096)
	s.checkChangedBlocks("metadata.log", 512)
}

// checkChangedBlocks changes and moves blocks of the largest file that a pattern matches. Both readers must refuse the result.
func (s *site) checkChangedBlocks(pattern string, block int) {
	names, err := filepath.Glob(s.path("data/" + pattern))
	s.must(err)
	var sound []byte
	for _, name := range names {
		content, err := os.ReadFile(name)
		if s.must(err); len(content) > len(sound) {
			sound = content
		}
	}
	const header = 512
	changed := slices.Clone(sound)
	changed[header+block+100] ^= 1
	moved := slices.Concat(sound[:header], sound[header+block:][:block], sound[header:][:block], sound[header+2*block:])
	for _, content := range [][]byte{changed, moved} {
		s.must(errors.Join(os.RemoveAll(s.path("bad")), os.Mkdir(s.path("bad"), 0o700), os.WriteFile(s.path("bad/"+filepath.Base(names[0])), content, 0o600)))
		out, _ := s.python("decrypt", "node.key", "bad", "nothing")
		s.contains(out, "is not authentic")
		s.refuses("decrypt --key node.key bad never", "damaged")
	}
}

// TestVault takes the key from a real Vault, with a token that may do no more than the manual says.
func TestVault(t *testing.T) {
	s, address := newSite(t), "127.0.0.1:"+spareport.Number(t)
	server := exec.Command("vault", "server", "-dev", "-dev-no-store-token", "-dev-root-token-id=root", "-dev-listen-address="+address)
	s.must(server.Start())
	t.Cleanup(func() {
		_ = server.Process.Kill() // it may have ended
		_ = server.Wait()
	})
	try := func(line string) (string, error) {
		cmd := exec.Command("vault", strings.Fields(line)...)
		cmd.Env = append(os.Environ(), "VAULT_ADDR=http://"+address, "VAULT_TOKEN=root")
		return s.run(cmd)
	}
	vault := func(line string) string {
		out, err := try(line)
		s.must(err)
		return out
	}
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		if _, err := try("secrets enable transit"); err == nil {
			break
		}
	}
	t.Log(vault("version"))
	vault("write -f transit/keys/helenus")
	page, err := os.ReadFile("../../docs/encryption.md")
	s.must(err)
	s.put("policy", strings.Join(regexp.MustCompile(`path ".*`).FindAllString(string(page), -1), "\n"))
	vault("policy write node policy")
	token := vault("token create -policy node -no-default-policy -period 1h -field token")
	s.put("token", token)
	s.configure(fmt.Sprintf("[{vault: {address: 'http://%s', transit_key: helenus, token_file: %s}}]", address, s.path("token")))
	s.start()
	s.write(100)
	s.helenus("nodetool flush")
	s.kill()
	s.start()
	s.helenus("nodetool encryptionstatus", "New files: vault:helenus:v1")
	harness.Await(t, "the token is renewed", func() bool { return strings.Contains(vault("token lookup "+token), "last_renewal") })
	vault("auth tune -max-lease-ttl 100h token/")
	for flags, want := range map[string]string{
		"-period 1h": "", "-period 200h": "", "-ttl 1h": "", "-ttl 100h": "maximum lifetime", "-period 1h -explicit-max-ttl 50h": "maximum lifetime",
		"-ttl 1h -renewable=false": "refuses renew-self", "-ttl 1h -type batch": "refuses renew-self",
	} {
		s.put("token", vault("token create -policy node -no-default-policy -field token "+flags))
		time.Sleep(2 * time.Second) // Vault counts whole seconds
		s.restart()
		if out, _ := s.try("nodetool checkup"); !strings.Contains(out, want) || strings.Contains(out, "token for Vault") != (want != "") { // other checks fail too
			t.Errorf("with a token of %s, want %q:\n%s", flags, want, out)
		}
	}
	s.put("token", token)

	vault("write -f transit/keys/helenus/rotate")
	s.helenus("nodetool reloadencryption")
	s.helenus("nodetool encryptionstatus", "New files: vault:helenus:v2", "vault:helenus:v1: ", "nodetool reencrypt rewrites")
	vault("write transit/keys/helenus/config min_decryption_version=2")
	s.refuses("nodetool reloadencryption", "Nothing was changed", "too old")
	s.helenus("nodetool reencrypt", "No file in the node's folders is plain or needs another key")
	s.write(100)
	s.kill()
	s.start()
	s.checkRows(s.node.Address)

	// Vault hangs, so a node that asked it would hang too.
	s.must(server.Process.Signal(syscall.SIGSTOP))
	began := time.Now()
	s.write(100)
	for _, verb := range []string{"flush", "compact", "snapshot -t down", "verify --force shop", "reencrypt", "encryptionstatus"} {
		s.helenus("nodetool " + verb)
	}
	if s.checkRows(s.node.Address); time.Since(began) > 30*time.Second {
		t.Error("the node has waited for Vault")
	}
	s.refuses("nodetool reloadencryption", "Vault", "Nothing was changed")
	s.kill()
	before := s.contents("data")
	if err := s.tryStart(); err == nil || !strings.Contains(err.Error(), "transit key helenus") || !maps.EqualFunc(before, s.contents("data"), bytes.Equal) {
		t.Fatalf("a start during the outage: %v", err)
	}
	s.must(server.Process.Signal(syscall.SIGCONT))
	s.helenus("sstable dump --config cassandra.yaml data/shop/items-*/snapshots/down", value(250))
	s.start()
	s.checkRows(s.node.Address)
	s.kill()

	// A new key of the same name is a wrong key.
	vault("write transit/keys/helenus/config deletion_allowed=true")
	vault("delete transit/keys/helenus")
	vault("write -f transit/keys/helenus")
	if err := s.tryStart(); err == nil || !strings.Contains(err.Error(), "is encrypted with the key vault:helenus:v2, which could not be used") {
		t.Fatalf("a start with another key of the same name: %v", err)
	}
	s.checkHidden("data")
}

// TestCassandraServes gives Cassandra the output of helenus decrypt, and then the SSTables that age has taken out of a backup.
func TestCassandraServes(t *testing.T) {
	s := newSite(t)
	s.start()
	s.write(2000)
	s.helenus("nodetool snapshot -t monday shop")
	s.helenus("decrypt --key node.key data/shop/items-*/snapshots/monday decrypted")
	s.helenus("keygen backup.key")
	s.helenus("backup store HOST --encrypt backup.key")
	objects, err := filepath.Glob(s.path("store/encrypted/*/sstables/shop/*/*/*/*.age"))
	s.must(cmp.Or(err, os.Mkdir(s.path("opened"), 0o700)))
	for _, name := range objects {
		_, err := s.run(exec.Command("age", "-d", "-i", "backup.key", "-o", "opened/"+strings.TrimSuffix(filepath.Base(name), ".age"), name))
		s.must(err)
	}

	script := os.Getenv("JUDGE_CASSANDRA")
	t.Chdir("../sstables") // the judge's tools are compiled from a file there
	judge, err := sstables.Start(script, s.dir)
	s.must(err)
	defer judge.Close()
	address, err := s.run(exec.Command(script, "address"))
	s.must(err)
	address = strings.TrimSpace(address)
	for _, dir := range []string{"decrypted", "opened"} {
		s.query(address, "DROP KEYSPACE IF EXISTS shop")
		s.createSchema(address)
		_, err := judge.Tool("import", "shop", "items", s.path(dir))
		s.must(err)
		s.checkRows(address)
	}
	s.query(address, "DROP KEYSPACE shop")
}
