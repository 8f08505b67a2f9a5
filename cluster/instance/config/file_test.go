package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/helenusdb/helenus/cql/tuning"
)

// TestValuesOfYAML11 checks that values have the same meaning as in Cassandra, which uses YAML 1.1.
func TestValuesOfYAML11(t *testing.T) {
	for word, want := range map[string]bool{
		"yes": true, "no": false, "on": true, "Off": false, "TRUE": true, "False": false, "'yes'": true, "NO": false,
	} {
		c, w, err := load(t, "auto_bootstrap: "+word+"\nclient_encryption_options: {enabled: "+word+"}\n", true)
		if err != nil || len(w) > 0 || c.AutoBootstrap != want || c.ClientEncryption.Enabled != want {
			t.Errorf("%s: %v, %v, %q, %v", word, c.AutoBootstrap, c.ClientEncryption.Enabled, w, err)
		}
	}
	for text, want := range map[string]int{"16": 16, "0x10": 16, "020": 16, "1_6": 16, "+16": 16, "'16'": 16} {
		if c, _, err := load(t, "num_tokens: "+text+"\n", true); err != nil || c.NumTokens != want {
			t.Errorf("num_tokens: %s is %d, %v", text, c.NumTokens, err)
		}
	}
	if c, _, err := load(t, "cluster_name: no\n", true); err != nil || c.ClusterName != "no" {
		t.Errorf("a name that YAML reads as false: %q, %v", c.ClusterName, err)
	}
}

// TestSetTwice checks that the last line with a name counts, because scripts append lines, and that the others cause a
// warning.
func TestSetTwice(t *testing.T) {
	c, w, err := load(t, "cluster_name: a\nnum_tokens: 4\ncluster_name: b\ncluster_name: c\n", true)
	if err != nil || c.ClusterName != "c" || len(w) != 2 || !strings.HasSuffix(w[0], "cassandra.yaml:1: cluster_name has no effect: line 4 sets it again") {
		t.Errorf("%q, %q, %v", c.ClusterName, w, err)
	}
}

// TestSeedProvider checks all notations of seed_provider.
func TestSeedProvider(t *testing.T) {
	for _, text := range []string{
		"[{class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{seeds: '10.0.0.1,10.0.0.2:7001'}]}]",
		"{class_name: SimpleSeedProvider, parameters: [{seeds: '10.0.0.1, 10.0.0.2:7001'}]}",
		"{class_name: SimpleSeedProvider, parameters: {seeds: '10.0.0.1 ,10.0.0.2:7001'}}",
		"{parameters: {seeds: [10.0.0.1, '10.0.0.2:7001']}}",
		"10.0.0.1,10.0.0.2:7001",
	} {
		c, w, err := load(t, "seed_provider: "+text+"\n", true)
		if err != nil || len(w) > 0 || !slices.Equal(c.Seeds, []string{"10.0.0.1", "10.0.0.2:7001"}) {
			t.Errorf("%s: %q, %q, %v", text, c.Seeds, w, err)
		}
	}
}

// TestFilesAsSaved checks that a file has the same meaning in every text encoding that editors use.
func TestFilesAsSaved(t *testing.T) {
	const text = "# a node\ncluster_name: 'Straße'\nnum_tokens: 8\nendpoint_snitch: GossipingPropertyFileSnitch\n"
	wide := func(order func(u uint16) []byte) string {
		var b []byte
		for _, u := range utf16.Encode([]rune("\ufeff" + text)) {
			b = append(b, order(u)...)
		}
		return string(b)
	}
	const place = "dc=north\nrack=r7\n"
	for _, v := range []struct{ name, yaml, place string }{
		{"as it is", text, place},
		{"with a mark", "\ufeff" + text, "\ufeff" + place},
		{"lines of Windows", strings.ReplaceAll(text, "\n", "\r\n"), strings.ReplaceAll(place, "\n", "\r\n")},
		{"blanks at the ends", strings.ReplaceAll(text, "\n", "  \n"), strings.ReplaceAll(place, "\n", " \t\n")},
		{"tabs at the ends", strings.ReplaceAll(text, "\n", "\t\n"), "dc:north\nrack r7"},
		{"no last line feed", strings.TrimSpace(text), "dc = north\nrack = r7"},
		{"UTF-16 little", wide(func(u uint16) []byte { return []byte{byte(u), byte(u >> 8)} }), place},
		{"UTF-16 big", wide(func(u uint16) []byte { return []byte{byte(u >> 8), byte(u)} }), place},
	} {
		dir := t.TempDir()
		for name, text := range map[string]string{"cassandra.yaml": v.yaml, "cassandra-rackdc.properties": v.place} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		c := Default()
		w, err := c.Load(filepath.Join(dir, "cassandra.yaml"), true)
		if err == nil {
			err = c.Locate(dir)
		}
		if err != nil || len(w) > 0 || c.ClusterName != "Straße" || c.NumTokens != 8 || c.DC != "north" || c.Rack != "r7" {
			t.Errorf("%s: %q, %d tokens, %s %s, %q, %v", v.name, c.ClusterName, c.NumTokens, c.DC, c.Rack, w, err)
		}
	}
}

// TestFilesOfOldVersions checks that a node starts with the default files of older Cassandra versions, with warnings
// about removed settings only if they request something.
func TestFilesOfOldVersions(t *testing.T) {
	for _, v := range []struct {
		version, text string
		warnings      int
	}{
		{"2.2", "start_rpc: false\nrpc_port: 9160\nrpc_server_type: sync\nthrift_framed_transport_size_in_mb: 15\n" +
			"request_scheduler: org.apache.cassandra.scheduler.NoScheduler\ncommitlog_segment_size_in_mb: 32\nread_request_timeout_in_ms: 5000\n" +
			"server_encryption_options:\n    internode_encryption: none\n    keystore: conf/.keystore\n    keystore_password: cassandra\n" +
			"client_encryption_options:\n    enabled: false\n    optional: false\n    keystore: conf/.keystore\n", 0},
		{"3.11", "start_rpc: true\nenable_scripted_user_defined_functions: false\ntombstone_warn_threshold: 1000\n" +
			"enable_scripted_user_defined_functions: false\nthrift_prepared_statements_cache_size_mb:\n", 2},
		{"4.0", "server_encryption_options:\n    internode_encryption: none\n    enable_legacy_ssl_storage_port: false\n    keystore: conf/.keystore\n" +
			"native_transport_allow_older_protocols: true\nenable_materialized_views: false\n", 0},
		{"4.1", "read_request_timeout: 5000ms\nserver_encryption_options:\n  legacy_ssl_storage_port_enabled: false\nmaterialized_views_enabled: false\n", 0},
		{"5.0", "storage_compatibility_mode: CASSANDRA_4\nauthenticator:\n  class_name : AllowAllAuthenticator\nrole_manager:\n" +
			"  class_name: CassandraRoleManager\n  parameters:\nuuid_sstable_identifiers_enabled: false\n", 0},
	} {
		if _, w, err := load(t, v.text, true); err != nil || len(w) != v.warnings {
			t.Errorf("%s: %q, %v", v.version, w, err)
		}
	}
}

// TestNeverLessSecurity checks that a file which asks for logins or encryption gets them or is refused, however it asks.
func TestNeverLessSecurity(t *testing.T) {
	for text, refusal := range map[string]string{
		"client_encryption_options.enabled: true":                                                           "",
		"client_encryption_options.enabled: true\nclient_encryption_options: {keystore: a}":                 "",
		"client_encryption_options: {enabled: false}\nclient_encryption_options.enabled: yes":               "",
		"authenticator.class_name: PasswordAuthenticator":                                                   "",
		"---\nauthenticator: PasswordAuthenticator\n---\n# nothing\n":                                       "",
		"x-base: &base {authenticator: PasswordAuthenticator, num_tokens: 1}\n<<: *base":                    "",
		"server_encryption_options: &tls {keystore: a}\nclient_encryption_options: {<<: *tls, enabled: on}": "",
		"num_tokens: 4\n---\nauthenticator: PasswordAuthenticator":                                          ":2: a second YAML document",
		"authenticatior: PasswordAuthenticator":                                                             `did you mean "authenticator"`,
		"Authenticator: PasswordAuthenticator":                                                              `did you mean "authenticator"`,
		"authenticator\u200b: PasswordAuthenticator":                                                        `did you mean "authenticator"`,
		"authoriser: CassandraAuthorizer":                                                                   `did you mean "authorizer"`,
		"auth: org.apache.cassandra.auth.PasswordAuthenticator":                                             "where it has no effect",
		"authenticator:\nclass_name: PasswordAuthenticator":                                                 "where it has no effect",
		"client-encryption-options: {enabled: true}":                                                        "did you mean",
		"client_encryption: {enabled: true}":                                                                "did you mean",
		"client_encryption_option.enabled: true":                                                            "did you mean",
		"client_encryption_options_enabled: true":                                                           "set enabled in the block",
		"client_encryption_options:\nenabled: true":                                                         ":2: enabled belongs into a block",
		"client_encryption_options.enable: true":                                                            "unknown option",
		"sai_options:\n  prioritize_over_legacy_index: true\n  authenticator: PasswordAuthenticator":        ":3: authenticator has no effect inside sai_options",
		"x-base: &base {authenticator: PasswordAuthenticator}":                                              "has no effect inside",
		"transparent_data_encryption_options: {enabled: true, cipher: x}":                                   "encrypt the volume",
		"transparent_data_encryption_options.enabled: yes":                                                  "encrypt the volume",
		"server_encryption_options: {enabled: true}":                                                        "encrypts nothing",
		"cidr_authorizer: {class_name: CassandraCIDRAuthorizer, params: {cidr_authorizer_mode: ENFORCE}}":   "params: unknown option",
	} {
		c, _, err := load(t, text+"\n", false)
		if refusal == "" && (err != nil || !c.ClientEncryption.Enabled && c.Authenticator != passwords) ||
			refusal != "" && (err == nil || !strings.Contains(err.Error(), refusal)) {
			t.Errorf("%q: %v, want %q", text, err, refusal)
		}
	}
	if _, w, err := load(t, "authenticatior: AllowAllAuthenticator\nauthentication_options: {enabled: false}\n", false); err != nil || len(w) != 2 {
		t.Errorf("mistakes that ask for nothing: %q, %v", w, err)
	}
	c := Default()
	if _, err := c.Set("-D", "client_encryption_options.enabled", "true"); err != nil || !c.ClientEncryption.Enabled {
		t.Errorf("a dotted property: %v", err)
	}
	if _, err := c.Set("VARIABLE", "authenticater", "PasswordAuthenticator"); err == nil {
		t.Error("a misspelt variable is accepted")
	}
}

func TestAliases(t *testing.T) {
	c, w, err := load(t, "x: &x {num_tokens: 2, cluster_name: a}\nread_request_timeout: &t 7s\nwrite_request_timeout: *t\nnum_tokens: 4\n<<: [*x]\n", true)
	if err != nil || len(w) > 0 || c.Tuning.Duration(tuning.WriteTimeout).Seconds() != 7 || c.NumTokens != 4 || c.ClusterName != "a" {
		t.Errorf("%v, %d, %q, %q, %v", c.Tuning.Duration(tuning.WriteTimeout), c.NumTokens, c.ClusterName, w, err)
	}
	text := "a: &a [1]\n"
	for name := 'b'; name <= 'z'; name++ {
		text += string(name) + ": &" + string(name) + " [" + strings.Repeat("*"+string(name-1)+", ", 9) + "]\n"
	}
	if _, _, err := load(t, text, false); err == nil || !strings.Contains(err.Error(), "too many values") {
		t.Errorf("aliases that multiply: %v", err)
	}
}
