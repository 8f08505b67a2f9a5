package config

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/tuning"
)

func load(t *testing.T, text string, strict bool) (*Config, []string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "cassandra.yaml")
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	c := Default()
	w, err := c.Load(path, strict)
	return c, w, err
}

// TestNewAndOldNames checks that old and new names of settings have the same effect.
func TestNewAndOldNames(t *testing.T) {
	for _, text := range []string{
		"commitlog_sync: batch\ncommitlog_segment_size: 16MiB\nread_request_timeout: 7s\nbatch_size_warn_threshold: 9KiB\n",
		"commitlog_sync: batch\ncommitlog_segment_size_in_mb: 16\nread_request_timeout_in_ms: 7000\nbatch_size_warn_threshold_in_kb: 9\n",
	} {
		c, w, err := load(t, text, true)
		if err != nil || len(w) > 0 {
			t.Fatalf("%q: %v, %v", text, w, err)
		}
		if c.CommitlogSync != "batch" || c.CommitlogSegmentBytes != 16<<20 || c.Tuning.Duration(tuning.ReadTimeout) != 7*time.Second || c.BatchWarnBytes != 9<<10 {
			t.Errorf("%q: %+v", text, c)
		}
	}
}

// TestStockFile checks that a node starts with the settings in Cassandra's default file, and the warnings for them.
func TestStockFile(t *testing.T) {
	c, w, err := load(t, `
cluster_name: 'Prod'
num_tokens: 8
hinted_handoff_enabled: true
authenticator:
  class_name : org.apache.cassandra.auth.PasswordAuthenticator
authorizer: CassandraAuthorizer
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
data_file_directories:
    - /var/lib/cassandra/data
commitlog_directory: /var/lib/cassandra/commitlog
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters:
      - seeds: "127.0.0.1:7000"
listen_address: localhost
endpoint_snitch: SimpleSnitch
compaction_throughput: 64MiB/s
cdc_on_repair_enabled: false
server_encryption_options:
  internode_encryption: none
  keystore: conf/.keystore
client_encryption_options:
  enabled: true
initial_token:
`, false)
	if err != nil {
		t.Fatal(err)
	}
	if c.ClusterName != "Prod" || c.NumTokens != 8 || c.Authenticator != "PasswordAuthenticator" || c.DataDir != "/var/lib/cassandra/data" {
		t.Errorf("%+v", c)
	}
	if len(w) != 1 || !strings.Contains(w[0], "cdc_on_repair_enabled is not supported") || !c.ClientEncryption.Enabled {
		t.Errorf("warnings %q", w)
	}
}

// TestExpiryDates checks that the policy's case is ignored, and that no mode causes a warning.
func TestExpiryDates(t *testing.T) {
	c, w, err := load(t, "expiration_date_overflow_policy: cap_nowarn\nstorage_compatibility_mode: CASSANDRA_4\n", true)
	if err != nil || len(w)+len(c.Partly()) > 0 || c.ExpirationOverflow != "CAP_NOWARN" {
		t.Errorf("%q, %q, %v", c.ExpirationOverflow, w, err)
	}
	for _, mode := range []string{"NONE", "UPGRADING"} {
		if c, _, err = load(t, "storage_compatibility_mode: "+mode+"\n", true); err != nil {
			t.Fatal(err)
		}
		if w := c.Partly(); len(w) > 0 || c.StorageCompatibilityMode != mode {
			t.Errorf("%q", w)
		}
	}
}

// TestWithoutEffect checks the warnings for settings that request other SSTable or memtable formats.
func TestWithoutEffect(t *testing.T) {
	for text, want := range map[string]string{
		"uuid_sstable_identifiers_enabled: true":                                "uuid_sstable_identifiers_enabled is not supported: SSTables are",
		"sstable: {selected_format: bti}":                                       `SSTables are written in the "big" format`,
		"sstable: {selected_format: big}":                                       "",
		"memtable: {configurations: {trie: {class_name: TrieMemtable}}}":        "",
		"memtable: {configurations: {default: {class_name: SkipListMemtable}}}": "",
	} {
		_, w, err := load(t, text+"\n", true)
		if err != nil || (len(w) > 0) != (want != "") || !strings.Contains(strings.Join(w, "\n"), want) {
			t.Errorf("%s: %q, %v", text, w, err)
		}
	}
}

func TestUnknownNames(t *testing.T) {
	_, w, err := load(t, "clustr_name: x\n", false)
	if err != nil || len(w) != 1 || !strings.HasSuffix(w[0], `cassandra.yaml:1: unknown setting "clustr_name"; did you mean "cluster_name"?`) {
		t.Errorf("%q, %v", w, err)
	}
	if _, _, err := load(t, "\nclustr_name: x\n", true); err == nil || !strings.Contains(err.Error(), ":2: unknown setting") {
		t.Errorf("strict: %v", err)
	}
}

// TestBadFiles checks that the error for each invalid file names the line.
func TestBadFiles(t *testing.T) {
	for _, v := range []struct{ text, want string }{
		{"read_request_timeout: 5000ms\nread_request_timeout_in_ms: 1\n",
			":2: read_request_timeout_in_ms is the old name of read_request_timeout, which line 1 sets"},
		{"# Stra\u00dfe\ncluster_name: M\xfcller\n", ":2: the byte 0xfc is not UTF-8"},
		{"cluster_name: a\n\tnum_tokens: 1\n", ":2: the line begins with a tab"},
		{"cluster_name: 'a\n", "this is not YAML: found unexpected end of stream"},
		{"```yaml\ncluster_name: a\n", ":1: this is not YAML"},
		{"cluster_name: a\nnum_tokens:\u00a08\nauto_snapshot: true\n", ":2: the line contains a no-break space"},
		{"# a\ncluster_name:\u00a0a\nnum_tokens: 8\n", ":2: the line contains a no-break space"},
		{"num_tokens: 99999999999\n", "99999999999 is out of range"},
		{"phi_convict_threshold: high\n", `expected a number, not "high"`},
		{"auto_bootstrap: maybe\n", `expected true or false, not "maybe"`},
		{"data_file_directories: [a, a/b]\n", "the folders overlap"},
		{"seed_provider: [{class_name: com.example.Mine}]\n", `"com.example.Mine" is not supported`},
		{"client_encryption_options: {enabled: perhaps}\n", `enabled: expected true or false, not "perhaps"`},
		{"server_encryption_options: {cipher_suites: {a: b}}\n", "expected a list, not a block of settings"},
		{"read_request_timeout: 5\n", ":1: read_request_timeout: expected a duration"},
		{"read_request_timeout: -5ms\n", "expected a duration"},
		{"commitlog_segment_size: 1.5MiB\n", "expected a size"},
		{"commitlog_segment_size: 99999999999999GiB\n", "out of range"},
		{"commitlog_segment_size: 8MiB\nmax_mutation_size: 5MiB\n", "at least twice"},
		{"num_tokens: many\n", "whole number"},
		{"num_tokens: 0\n", "between 1 and 1536"},
		{"allocate_tokens_for_local_replication_factor: 0\n", "at least 1"},
		{"listen_interface: eth0\nlisten_address: 10.0.0.1\n", "Set listen_address OR listen_interface, not both"},
		{"rpc_address: 10.0.0.1\nrpc_interface: eth0\n", "Set rpc_address OR rpc_interface, not both"},
		{"partitioner: Foo\n", "expected one of"},
		{"expiration_date_overflow_policy: ignore\n", "expected one of REJECT, CAP, CAP_NOWARN"},
		{"authenticator: com.example.Mine\n", "not supported"},
		{"a: &x [*x]\ncluster_name: *x\n", "aliases"},
		{"- a\n", "name: value"},
		{"cluster_name: [a]\n", "expected a value"},
		{"a:\n\tb: 1\n", "cassandra.yaml"},
	} {
		_, _, err := load(t, v.text, false)
		if err == nil || !strings.Contains(err.Error(), v.want) {
			t.Errorf("%q: %v, want %q", v.text, err, v.want)
		}
	}
}

// TestEncryption checks the encryption options: as a block in the file, with PEMBasedSslContextFactory, and as an
// environment variable.
func TestEncryption(t *testing.T) {
	for _, text := range []string{
		"server_encryption_options:\n  internode_encryption: all\n  keystore: a.pem\n  keystore_password: x\n  truststore: b.pem\n" +
			"  require_client_auth: true\n",
		"server_encryption_options:\n  internode_encryption: all\n  require_client_auth: true\n  ssl_context_factory:\n" +
			"    class_name: org.apache.cassandra.security.PEMBasedSslContextFactory\n    parameters:\n" +
			"      private_key: a.pem\n      private_key_password: x\n      trusted_certificates: b.pem\n",
		"server_encryption_options: '{internode_encryption: all, keystore: a.pem, keystore_password: x, truststore: b.pem, require_client_auth: true}'\n",
	} {
		c, w, err := load(t, text, true)
		want := Encryption{InternodeEncryption: "all", Keystore: "a.pem", KeystorePassword: "x", Truststore: "b.pem", RequireClientAuth: "true"}
		if err != nil || len(w) > 0 || !reflect.DeepEqual(c.Internode.Encryption, want) {
			t.Errorf("%+v, %q, %v", c.Internode.Encryption, w, err)
		}
		if c.Given["server_encryption_options.internode_encryption"] != "all" || c.Given["server_encryption_options.keystore"] != "" {
			t.Errorf("%v", c.Given)
		}
	}
	for text, want := range map[string]string{
		"internode_encryption: some": "expected one of none, dc, rack, all", "keystor: x": "unknown option",
		"ssl_context_factory: {class_name: Mine}": "not supported",
	} {
		if _, _, err := load(t, "server_encryption_options:\n  "+text+"\n", false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}
