package instance_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// awaitUnsafe waits until exactly the named checks are unsafe, and returns their findings.
func (s *testSite) awaitUnsafe(names string) (found []operations.Finding) {
	s.T.Helper()
	var last string
	defer func() {
		if s.T.Failed() {
			s.T.Log(last)
		}
	}()
	harness.Await(s.T, "the unsafe checks "+names, func() bool {
		var result operations.Checkup
		var unsafe []string
		last, _ = s.TryTool(0, "checkup -F json")
		check(s.T, json.Unmarshal([]byte(last), &result))
		found = nil
		for _, c := range result.Checks {
			if c.Verdict == operations.Unsafe {
				unsafe, found = append(unsafe, c.Name), append(found, c.Findings...)
			}
		}
		return strings.Join(unsafe, " ") == names
	})
	return found
}

// eachNode changes the settings of each node by its number, after those of the site.
func eachNode(change func(number int, c *config.Config)) func(*localring.Options) {
	return func(o *localring.Options) {
		set, number := o.Set, 0
		o.Set = func(c *config.Config) error {
			err := set(c)
			number++
			change(number, c)
			return err
		}
	}
}

func TestCheckupOfDefaults(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		spareport.NeedAddresses(t) // the page shows three addresses
		s := startSite(t, 3, "", eachNode(func(number int, c *config.Config) { c.Rack = fmt.Sprint("r", number%2) }))
		s.awaitUnsafe("logins permissions node-port roles disk")
		out, code := s.TryTool(0, "checkup")
		if code != 3 {
			t.Errorf("exit code %d", code)
		}
		page, err := os.ReadFile("../../docs/production.md")
		check(t, err)
		contains(t, out, strings.SplitAfter(strings.TrimPrefix(strings.Split(string(page), "```")[1], "text"), "\n")...)

		c := s.Login("")
		s.Run(c, "CREATE KEYSPACE ks WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3}")
		contains(t, s.awaitUnsafe("logins permissions node-port roles racks disk"), "Rack r1 of datacenter1 holds 2 of the 3 replicas of some rows of ks")
	})
}

// TestCheckupFollowsFixes runs the commands that the findings name. The nodes are in memory, so the check disk stays unsafe.
func TestCheckupFollowsFixes(t *testing.T) {
	harness.Tier2(t)
	spareport.NeedAddresses(t)
	const secret = "0123456789abcdef0123456789abcdef"
	file := filepath.Join(t.TempDir(), "secret")
	check(t, os.WriteFile(file, []byte(secret), 0o600))
	s := startSite(t, 3, withLogins+fmt.Sprintf("authorizer: CassandraAuthorizer\ninternode_secret_file: %q\nread_request_timeout: 20000ms\n", file))
	c := s.Login("cassandra")
	s.Run(c, createKeyspace)
	for _, f := range s.awaitUnsafe("logins roles replication disk") {
		if f.Command != "" {
			s.Run(c, strings.Replace(f.Command, "NEW_PASSWORD", "'my own'", 1))
		}
	}
	s.awaitUnsafe("disk")

	s.Tool(1, "settimeout read 21000")
	s.Tool(2, "setguardrailsconfig allow_filtering_enabled false")
	contains(t, s.awaitUnsafe("disk settings"), "read_request_timeout is 20s on 127.0.0.1 and 127.0.0.3; 21s on 127.0.0.2.", "allow_filtering_enabled is true on")
	s.Tool(1, "settimeout read 20000")
	s.Tool(2, "setguardrailsconfig allow_filtering_enabled true")
	s.Tool(1, "pauseautorepair")
	contains(t, s.awaitUnsafe("repairs disk"), "paused on 127.0.0.2.")
	s.Tool(1, "resumeautorepair")
	s.awaitUnsafe("disk")

	harness.Await(t, "the end of the moves", func() bool {
		out, _ := s.TryTool(0, "checkup")
		return strings.Contains(out, "15 ok, 1 unsafe, 0 unknown") && !strings.Contains(s.Tool(0, "status"), "Progress:")
	})
	s.Run(c, createTable+" WITH gc_grace_seconds = 2")
	check(t, s.Nodes[2].Kill())
	found := s.awaitUnsafe("nodes repairs disk")
	contains(t, found, "Node 127.0.0.3 is down.", "Ranges of ks were not repaired in time", "Not checked on 127.0.0.3.")
	if strings.Contains(fmt.Sprint(found), secret) {
		t.Error("the findings hold the secret")
	}

	for verb, want := range map[string]int{"checkup": http.StatusUnauthorized, "vitals": http.StatusOK} {
		res, err := harness.HTTP(s.T).Post(s.Nodes[0].ConsoleURL()+"v1/"+verb, "application/json", nil)
		check(t, err)
		if res.Body.Close(); res.StatusCode != want {
			t.Errorf("%s without a login: %s", verb, res.Status)
		}
	}
	contains(t, s.Tool(0, "vitals"), "silence: down", "memory_limit: ")
}

func TestCheckupCountsRepairsByHand(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, "auto_repair: false\n")
		s.Run(s.Login(""), "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}", createTable)
		contains(t, s.awaitUnsafe("logins permissions node-port roles replication repairs disk"), "Set auto_repair: true")
		s.Tool(0, "repair --full")
		s.awaitUnsafe("logins permissions node-port roles replication disk")
	})
}

// TestSharedSettings holds that the checklist compares settings that exist, and sees when one is not at its default.
func TestSharedSettings(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		spareport.NeedAddresses(t)
		for _, name := range checkup.SharedSettings() {
			if standard := config.Spelling(name, ""); !config.Honoured(name) || config.Spelling(name, standard) != standard {
				t.Errorf("%s, by default %q", name, standard)
			}
		}
		s := startSite(t, 2, "", eachNode(func(number int, c *config.Config) {
			if number == 2 {
				check(t, c.SetByName(map[string]string{
					"authenticator": "PasswordAuthenticator", "cql_dialect": "6.0", "max_hint_window": "180m", "max_mutation_size": "1MiB", "default_keyspace_rf": "2",
					"default_compaction": "{class_name: UnifiedCompactionStrategy}",
				}, nil))
			}
		}))
		found := fmt.Sprint(s.awaitUnsafe("logins permissions node-port roles disk settings"))
		contains(t, found, "authenticator is AllowAllAuthenticator on 127.0.0.1; PasswordAuthenticator on 127.0.0.2", "cql_dialect is", "max_mutation_size is", "default_keyspace_rf is")
		contains(t, found, "default_compaction is SizeTieredCompactionStrategy on 127.0.0.1; UnifiedCompactionStrategy on 127.0.0.2")
		if strings.Contains(found, "max_hint_window") {
			t.Errorf("180m differs from 3h: %s", found)
		}
	})
}
