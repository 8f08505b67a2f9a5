package encryption

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
)

// TestNodeAndTools lets a node write every kind of file that quotes rows, and reads them with the tools.
func TestNodeAndTools(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.refuses("keygen node.key", "was left alone")
	s.configure("[{command: [cat, "+s.path("node.key")+"]}]", "audit_logging_options: {enabled: true}", "cdc_enabled: true", "tombstone_warn_threshold: 1",
		"partition_size_warn_threshold: 100B", "slow_query_log_timeout: 1ms", "row_cache_size: 1MiB")
	s.start()
	s.helenus("nodetool enablefullquerylog --path " + s.path("queries"))
	s.write(300)
	s.query(s.node.Address, "ALTER TABLE shop.items WITH cdc = true", "CREATE TABLE shop.queue (k text, c int, v int, PRIMARY KEY (k, c))",
		"DELETE v FROM shop.queue WHERE k = 'xyzzy' AND c IN (1, 2, 3)", "SELECT * FROM shop.queue WHERE k = 'xyzzy'")
	s.helenus("nodetool snapshot -t monday shop")
	s.write(10)
	s.helenus("nodetool disablefullquerylog")
	s.helenus("nodetool disableauditlog")
	s.helenus("nodetool encryptionstatus", "New files: key-", "No file in the node's folders is plain")
	s.refuses("nodetool checkup", "All files are encrypted")
	s.helenus("nodetool vitals", "key: key-")
	s.contains(s.get("/metrics"), "helenus_encryption_enabled", "helenus_encryption_plain_files")
	s.refuses("decrypt --key node.key data running", "is running")
	log := s.kill()
	if s.contains(log, "tombstone_warn_threshold", "partition_size violated"); strings.Contains(log, marker) {
		t.Errorf("the log shows the marker:\n%s", log)
	}
	s.checkHidden("data", "queries")

	const table = "data/shop/items-*/snapshots/monday"
	for _, line := range []string{"sstable dump " + table, "sstable verify " + table, "sstable partitions " + table, "fql dump queries",
		"metadata dump --data-dir data", "sstable scrub shop items --data-dir data", "decrypt data/audit-log/audit-* -"} {
		s.refuses(line, "is encrypted with the key key-", "--key-file")
		s.helenus(line + " --config cassandra.yaml")
	}
	s.helenus("sstable dump --key-file node.key "+table, value(7))
	s.helenus("fql dump --key node.key queries", value(301))
	s.helenus("decrypt --key node.key data/audit-log/audit-* -", value(301))
	s.helenus("decrypt --key node.key " + table + " items")
	s.helenus("sstable dump items", value(7))
	s.refuses("decrypt --key node.key "+table+" items", "was left alone")
	s.checkHidden("data")

	// The plain copy of the whole folder starts without a key.
	s.helenus("decrypt --key node.key data plain")
	s.must(os.Rename(s.path("data"), s.path("encrypted")))
	s.must(os.Rename(s.path("plain"), s.path("data")))
	s.configure("[plain]", "cdc_enabled: true")
	s.start()
	s.checkRows(s.node.Address)
}

// get returns a page of the admin port.
func (s *site) get(page string) string {
	response, err := http.Get("http://127.0.0.1:" + s.admin + page)
	s.must(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	s.must(err)
	return string(text)
}

// TestRefusedStarts starts a node with keys that it must not accept. Its folder must stay as it is.
func TestRefusedStarts(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.start()
	s.write(10)
	s.kill()
	s.helenus("keygen other.key")
	s.helenus("keygen data/inside.key")
	s.must(os.WriteFile(s.path("short.key"), []byte("secret\n"), 0o600))
	before := s.contents("data")
	file := func(name string) string { return "[{file: " + s.path(name) + "}]" }
	for keys, text := range map[string]string{
		file("other.key"): "metadata.log is encrypted with the key key-", "[plain]": "is encrypted with the key key-", file("missing.key"): "missing.key",
		file("short.key"): "helenus keygen makes one", file("data/inside.key"): "lies in the node's folder", "[{command: ['false']}]": "exit status 1",
		"[]": "expected a list of keys", "[{files: x}]": "expected the word plain",
		"[{vault: {address: 'http://vault.invalid', transit_key: k, token_file: t}}]": "must begin with https",
	} {
		s.configure(keys)
		if err := s.tryStart(); err == nil || !strings.Contains(err.Error(), text) {
			t.Fatalf("%s: %v", keys, err)
		}
	}
	if !maps.EqualFunc(before, s.contents("data"), bytes.Equal) {
		t.Error("a refused start has changed the folder")
	}
	// The files themselves say that they are encrypted.
	s.must(os.Remove(s.path("data/helenus.format")))
	s.configure("[plain]")
	if err := s.tryStart(); err == nil || !strings.Contains(err.Error(), "is encrypted with the key key-") {
		t.Fatalf("without helenus.format: %v", err)
	}
	s.configure(file("node.key"))
	s.start()
	s.checkRows(s.node.Address)
}

// TestBackups writes plain backups and those of two keys into one store. None may harm another.
func TestBackups(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.helenus("keygen a.key")
	s.helenus("keygen b.key")
	s.start()
	s.write(1000)
	s.refuses("backup store HOST", "--plain")
	s.helenus("backup store HOST --name first --encrypt a.key --verify")
	first := s.contents("store")
	s.write(5)
	s.helenus("backup store HOST --name second --encrypt a.key")
	for name, content := range s.contents("store") {
		if before, there := first[name]; there && !bytes.Equal(before, content) {
			t.Errorf("%s was uploaded again", name)
		}
	}
	s.helenus("backup store HOST --name other --encrypt b.key --keep 1")
	s.checkHidden("store")
	s.helenus("backup store HOST --name plain --plain --keep 1")
	s.helenus("backup remove store --name plain", "They are seen only with")
	s.helenus("backup remove store --name first --encrypt a.key")
	s.helenus("backup list store --encrypt a.key", "second")
	s.refuses("restore store HOST", "give the file of that key with --encrypt")
	s.refuses("backup verify store --encrypt node.key", "give the file of that key with --encrypt")

	s.query(s.node.Address, "DROP KEYSPACE shop")
	s.refuses("restore store HOST --encrypt a.key", "the newer backup other is encrypted with key-")
	s.helenus("restore store HOST --encrypt a.key --name second", "Backup second is restored")
	s.checkRows(s.node.Address)
	s.kill()
	s.checkHidden("data")

	objects, err := filepath.Glob(s.path("store/encrypted/*/sstables/shop/*/*/*/*-Data.db.age"))
	s.must(err)
	for _, name := range objects {
		content, err := os.ReadFile(name)
		s.must(err)
		content[len(content)-20] ^= 1
		s.must(os.WriteFile(name, content, 0o600))
	}
	s.refuses("backup verify store --encrypt b.key", "is damaged")
}

// TestBackupToS3 has an SSTable that takes several parts of an upload.
func TestBackupToS3(t *testing.T) {
	s := newSite(t)
	bucket := s.newBucket()
	s.start()
	s.write(10)
	s.writeLarge()
	const store = "s3://bucket/prefix --encrypt node.key"
	s.helenus("backup HOST --keyspace shop --name first " + store)
	s.helenus("backup HOST --keyspace shop --name second "+store, "0 SSTables copied")
	objects, err := bucket.ListBucket("bucket", nil, gofakes3.ListBucketPage{})
	s.must(err)
	for _, o := range objects.Contents {
		object, err := bucket.GetObject("bucket", o.Key, nil)
		s.must(err)
		if content, err := io.ReadAll(object.Contents); err != nil || bytes.Contains(content, []byte(marker)) {
			t.Errorf("%s shows the marker: %v", o.Key, err)
		}
	}
	s.query(s.node.Address, "DROP KEYSPACE shop")
	s.helenus("restore HOST " + store)
	s.checkRows(s.node.Address)
	s.checkLarge()
}

// writeLarge writes a table whose SSTable takes several parts of an upload.
func (s *site) writeLarge() {
	s.query(s.node.Address, "CREATE TABLE shop.large (k int PRIMARY KEY, v text) WITH compression = {'enabled': false}")
	for k := range 18 {
		s.query(s.node.Address, fmt.Sprintf("INSERT INTO shop.large (k, v) VALUES (%d, '%s')", k, strings.Repeat(marker, 1<<20/len(marker))))
	}
}

func (s *site) checkLarge() {
	if s.query(s.node.Address, "SELECT k FROM shop.large") != 18 {
		s.Error("large rows are missing")
	}
}
