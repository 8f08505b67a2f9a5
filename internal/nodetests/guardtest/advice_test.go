package guardtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/backup/objectstore"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/internal/progressbar"
)

// operator runs a ring with racks and logins, and knows only what nodetool checkup prints.
type operator struct {
	*testing.T
	usual    map[string]string
	password string
	// key is a value for encryption_at_rest.
	key string
	// machines has those that run. The first one is never lost.
	machines []*machine
	bought   int
	// racks has the rack of each machine.
	racks map[*machine]string
}

const adviceRows = 40

// newOperator starts a node in each given rack, and fills a keyspace with the given replication. The pairs change the usual settings.
func newOperator(t *testing.T, racks, replication string, pairs ...string) *operator {
	o := &operator{T: t, password: "a long secret", racks: map[*machine]string{}}
	o.usual = variables(slices.Concat([]string{
		"superuser_password", o.password, "authorizer", "CassandraAuthorizer", "internode_secret_file", secretFile(t),
	}, pairs)...).variables
	maps.DeleteFunc(o.usual, func(_, value string) bool { return value == "" })
	o.password = cmp.Or(o.usual["superuser_password"], "cassandra")
	o.key = "{keys: [{file: " + secretFile(t) + "}]}"
	for rack := range strings.FieldsSeq(racks) {
		o.startNode(map[string]string{"--dc": "east", "--rack": rack})
	}
	time.Sleep(30 * time.Second) // the nodes become voters
	o.run("CREATE KEYSPACE k WITH replication = "+replication, "CREATE TABLE k.t (p int PRIMARY KEY)")
	var inserts []string
	for p := range adviceRows {
		inserts = append(inserts, fmt.Sprintf("INSERT INTO k.t (p) VALUES (%d)", p))
	}
	o.run(inserts...)
	time.Sleep(5 * time.Second)
	return o
}

func (o *operator) run(statements ...string) {
	o.Helper()
	o.machines[0].must("cassandra:"+o.password, statements...)
}

// settings returns the usual settings together with some flags of helenus start.
func (o *operator) settings(flags map[string]string) settings {
	s := settings{variables: maps.Clone(o.usual), change: func(c *config.Config, options *instance.Options) {
		onDisk(c, options)
		if c.DC = flags["--dc"]; flags["--rack"] != "" {
			c.Rack, c.RackNamed = flags["--rack"], true
		}
		if seeds := flags["--seeds"]; seeds != "" {
			c.Seeds = strings.Split(strings.Trim(seeds, "'"), ",")
		}
	}}
	if dead := flags["--replace-address"]; dead != "" {
		s.variables["replace_address_first_boot"] = dead
	}
	return s
}

func (o *operator) buy() *machine {
	o.bought++
	return newMachine(o.T, o.bought)
}

func (o *operator) startNode(flags map[string]string) {
	m := o.buy()
	o.machines, o.racks[m] = append(o.machines, m), flags["--rack"]
	m.start(o.machines[0], o.settings(flags))
}

// startAgain starts a stopped node. The pairs change its usual settings.
func (o *operator) startAgain(m *machine, pairs ...string) {
	s := o.settings(map[string]string{"--dc": "east", "--rack": o.racks[m]})
	maps.Copy(s.variables, variables(pairs...).variables)
	m.start(o.machines[0], s)
	time.Sleep(10 * time.Second)
}

// change gives all nodes other settings, by restarting one after another.
func (o *operator) change(pairs ...string) {
	maps.Copy(o.usual, variables(pairs...).variables)
	for _, m := range o.machines {
		o.startAgain(m.stop())
	}
}

// backUp runs helenus backup.
func (o *operator) backUp() (backup.Store, *backup.Manifest) {
	store, err := objectstore.Open(o.TempDir(), objectstore.Options{})
	must(o.T, err)
	saved, err := backup.Create(harness.Context(o.T), o.connect(), store, backup.Options{Name: "night", Jobs: 1, Report: quiet()})
	must(o.T, err)
	return store, saved
}

func (o *operator) connect() *backup.Cluster {
	c, err := backup.Connect(harness.Context(o.T), []string{o.machines[0].host + ":7199"}, nodetool.Access{}, false)
	must(o.T, err)
	return c
}

func quiet() *backup.Report {
	return &backup.Report{Out: progressbar.New(io.Discard, progressbar.Bytes)}
}

// neglect leaves a ring with a view and a backup without any care for five weeks, most of which it is switched off.
func (o *operator) neglect() {
	o.run(createView)
	time.Sleep(10 * time.Second)
	o.machines[0].tool("checkviews")
	o.backUp()
	for _, m := range o.machines {
		m.stop()
	}
	time.Sleep(35 * 24 * time.Hour)
	var starting sync.WaitGroup
	for _, m := range o.machines {
		starting.Go(func() { o.startAgain(m) })
	}
	starting.Wait()
}

const createView = "CREATE MATERIALIZED VIEW k.v AS SELECT * FROM k.t WHERE p IS NOT NULL PRIMARY KEY (p)"

// inWords has what the operator does for a fix that is about settings, by the beginning of its text.
var inWords = map[string]func(*operator){
	"Set superuser_password_file": func(o *operator) {
		name := filepath.Join(o.TempDir(), "password")
		o.password = "my own"
		must(o.T, os.WriteFile(name, []byte(o.password), 0o600))
		o.change("superuser_password_file", name)
	},
	"Set authorizer: CassandraAuthorizer": func(o *operator) { o.change("authorizer", "CassandraAuthorizer") },
	"Restart each node with internode_secret_file": func(o *operator) {
		o.change("internode_secret_file", secretFile(o.T), "internode_secret_optional", "true")
		delete(o.usual, "internode_secret_optional")
		o.change()
	},
	"Set commitlog_sync: batch":                  func(o *operator) { o.change("commitlog_sync", "batch") },
	"Give all nodes the same value":              func(o *operator) { o.change() },
	"Give each node a key in encryption_at_rest": func(o *operator) { o.change("encryption_at_rest", o.key) },
}

// loseLast loses the newest machine for good.
func (o *operator) loseLast() *machine {
	last := o.machines[len(o.machines)-1]
	o.machines = o.machines[:len(o.machines)-1]
	last.kill()
	time.Sleep(time.Minute)
	return last
}

// unsafe returns the first unsafe finding and the name of its check, or "".
func (o *operator) unsafe() (string, admin.Finding) {
	out, _ := site.ToolAt(harness.Context(o.T), o.machines[0].host+":7199", "checkup", "-F", "json") // the findings say more than the exit code
	var checkup admin.Checkup
	must(o.T, json.NewDecoder(strings.NewReader(out)).Decode(&checkup))
	for _, c := range checkup.Checks {
		for _, f := range c.Findings {
			if f.Verdict == admin.Unsafe {
				return c.Name, f
			}
		}
	}
	return "", admin.Finding{}
}

// obey changes the settings that a finding names, or runs its command as it stands.
func (o *operator) obey(f admin.Finding) {
	o.Logf("%s %s %s", f.Problem, f.Fix, f.Command)
	for beginning, do := range inWords {
		if strings.HasPrefix(f.Fix, beginning) {
			do(o)
			return
		}
	}
	switch words := strings.Fields(f.Command); {
	case len(words) == 0:
		o.Fatal("the finding has no command")
	case f.Command == "helenus backup STORE":
		o.backUp()
	case words[0] == "helenus":
		flags := map[string]string{}
		for pair := range slices.Chunk(words[2:], 2) {
			flags[pair[0]] = pair[1]
		}
		o.startNode(flags)
	case words[0] == "nodetool":
		for _, m := range o.machines {
			m.tool(words[1:]...)
		}
	case strings.Contains(f.Command, "NEW_PASSWORD"): // this one must not work as it stands, because everybody would know the password
		o.run(strings.Replace(f.Command, "NEW_PASSWORD", "'my own'", 1))
		o.password = "my own"
	default:
		o.run(f.Command)
	}
	time.Sleep(time.Minute)
}

func TestAdviceLeadsToSafety(t *testing.T) {
	harness.Tier2(t)
	const three = "{'class': 'NetworkTopologyStrategy', 'east': 3}"
	for i, c := range []struct {
		name, racks, replication string
		settings                 []string
		harm                     func(*operator)
		// checks names the check of each finding whose command is run.
		checks string
	}{
		{"a lost node", "a b c", three, nil, func(o *operator) {
			flags := map[string]string{"--dc": "east", "--replace-address": o.loseLast().host}
			o.buy().refuses(o.machines[0], o.settings(flags), `--rack "c"`)
		}, "nodes"},
		{"a removed node", "a b c", three, nil, func(o *operator) {
			id := o.machines[2].must("cassandra:"+o.password, "SELECT CAST(host_id AS text) FROM system.local")[0][0]
			o.loseLast()
			o.machines[0].tool("removenode", string(id))
		}, "replication"},
		{"one replica on two nodes", "a b", "{'class': 'NetworkTopologyStrategy', 'east': 1}", nil, nil, "replication replication replication"},
		{"too many replicas", "a b c", "{'class': 'NetworkTopologyStrategy', 'east': 5}", nil, nil, "replication"},
		{"the first password", "a b c", three, []string{"superuser_password", "", "authenticator", "PasswordAuthenticator"}, nil, "logins roles"},
		{"paused repairs", "a b c", three, nil, func(o *operator) { o.machines[1].tool("pauseautorepair") }, "repairs"},
		{"a strategy without racks", "a a b b c c", "{'class': 'SimpleStrategy', 'replication_factor': 3}", nil, nil, "racks racks"},
		{"no protections", "a b c", three, []string{"superuser_password", "", "authorizer", "", "internode_secret_file", ""}, nil, "logins permissions node-port roles"},
		{"neglect", "a b c", three, []string{"auto_repair", "false", "materialized_views_enabled", "true"}, (*operator).neglect, "backup repairs views"},
		{"settings", "a b c", three, []string{"commitlog_sync", "periodic"}, nil, "power-cuts"},
		{"another setting on one node", "a b c", three, nil, func(o *operator) { o.startAgain(o.machines[1].stop(), "auto_snapshot", "false") }, "settings"},
		{"a key on one node", "a b c", three, nil, func(o *operator) { o.startAgain(o.machines[1].stop(), "encryption_at_rest", o.key) }, "encryption encryption"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if i > 1 {
				harness.Tier3(t)
			}
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				o := newOperator(t, c.racks, c.replication, c.settings...)
				if c.harm != nil {
					c.harm(o)
				}
				var checks []string
				for name, f := o.unsafe(); name != "" && len(checks) < 5; name, f = o.unsafe() {
					checks = append(checks, name)
					o.obey(f)
				}
				if got := strings.Join(checks, " "); got != c.checks {
					t.Fatalf("the findings were %q, want %q", got, c.checks)
				}
				o.loseLast()
				conn, err := client.Dial(harness.Context(t), o.machines[0].host+":9042", client.Options{User: "cassandra", Password: o.password})
				must(t, err)
				q := wire.Query{Text: []byte("SELECT p FROM k.t"), QueryParams: wire.QueryParams{Consistency: cql.Quorum}}
				res, err := conn.Do(wire.OpQuery, q.Append(nil, conn.Version()))
				if conn.Close(); err != nil || len(res.Rows) != adviceRows {
					t.Errorf("without one more node, QUORUM has %d rows: %v", len(res.Rows), err)
				}
			})
		})
	}
}
