package config

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// otherValues are tried in turn until a setting takes one.
var otherValues = []string{
	"true", "false", "7", "70", "1", "0.5", "7s", "7MiB", "7KiB", "20KiB", "7MiB/s", "ONE", "[comment]", "group", "all", "sai", "NONE", "die", "mmap",
	"RandomPartitioner", "RackInferringSnitch", "PasswordAuthenticator", "CassandraAuthorizer", "CassandraNetworkAuthorizer",
	"CassandraCIDRAuthorizer", "dynamic", "LeveledCompactionStrategy", "{enabled: true}", "{log_dir: x}", "{configurations: {a: {inherits: b}}}",
}

// TestNoSilentSetting goes through all names that Cassandra 5.0.6 shows in system_views.settings, old ones included. A
// value must change the configuration, or be refused, or the start must name the setting and what happens instead.
func TestNoSilentSetting(t *testing.T) {
	for name, standard := range knownDefaults {
		if Honoured(name) {
			checkChanges(t, name)
			continue
		}
		if CheckUnknown(name, "other") != nil {
			continue
		}
		instead := groupOf(name).instead
		if instead == "" {
			t.Errorf("%s is not in ignored.txt", name)
		}
		if w, err := Default().parse("f", []byte(name+": other"), true); err != nil || len(w) != 1 || !strings.Contains(w[0], name) || !strings.HasSuffix(w[0], instead) {
			t.Errorf("%s: %q, %v", name, w, err)
		}
		c := Default()
		w, err := c.parse("f", []byte(name+": "+strconv.Quote(standard)), true)
		if said := fmt.Sprint(w, c.Notices()); err != nil || !strings.Contains(said, name) {
			t.Errorf("%s with its default: %s, %v", name, said, err)
		}
	}
}

func checkChanges(t *testing.T, name string) {
	t.Helper()
	accepted := false
	for _, value := range otherValues {
		c := Default()
		if _, err := c.parse("f", []byte(name+": "+value), true); err != nil {
			continue
		}
		accepted = true
		clear(c.Given)
		clear(c.from)
		if !reflect.DeepEqual(c, Default()) {
			return
		}
	}
	// These accept only their default.
	if accepted || !slices.Contains([]string{"role_manager", "internode_authenticator"}, name) {
		t.Errorf("no value of %s changes the configuration", name)
	}
}

func TestInForce(t *testing.T) {
	c, _, err := load(t, "read_request_timeout_in_ms: 7000\nauthenticator: {class_name: PasswordAuthenticator}\ntable_count_warn_threshold: 150\n"+
		"client_encryption_options: '{enabled: true, keystore_password: hunter2}'\nsai_string_term_size_warn_threshold:\n", true)
	if err != nil {
		t.Fatal(err)
	}
	all := c.InForce()
	for name, want := range map[string]string{
		"read_request_timeout": "7000ms", "authenticator.class_name": "PasswordAuthenticator", "tables_warn_threshold": "102",
		"client_encryption_options.enabled": "true", "internode_compression": "rack", "write_request_timeout": "", "sai_string_term_size_warn_threshold": "null",
	} {
		if all[name] != want {
			t.Errorf("%s is %q, want %q", name, all[name], want)
		}
	}
	if strings.Contains(fmt.Sprint(all), "hunter2") {
		t.Errorf("a password is shown: %v", all)
	}
}
