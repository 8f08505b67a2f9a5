package guardtest

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/backup/objectstore"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/internal/testutil/sicknet"
)

// operator runs a ring with racks and logins, and knows only what nodetool checkup prints.
type operator struct {
	*testing.T
	// usual has the settings of all nodes. A running node sees a change when it reads its settings again.
	usual    map[string]string
	password string
	// key is a value for encryption_at_rest.
	key string
	// machines has the members of the ring. The operator calls the first one.
	machines []*machine
	bought   int
	// racks has the rack of each machine.
	racks map[*machine]string
	links *sicknet.Network
	// adjust, unless nil, changes each start, and each later reading of the settings.
	adjust func(*machine, *config.Config, *instance.Options)
	// remedies has what the operator does for advice in words, by a part of its text. It gets the finding and the output of its command.
	remedies map[string]func(text string)
	// application, unless nil, is work that runs before each checkup.
	application func()
	// rows has the number of rows that each table must have.
	rows map[string]int
}

const (
	adviceRows    = 40
	threeReplicas = "{'class': 'NetworkTopologyStrategy', 'east': 3}"
	createView    = "CREATE MATERIALIZED VIEW k.v AS SELECT * FROM k.t WHERE p IS NOT NULL PRIMARY KEY (p)"
)

// newOperator starts a node in each given rack, and fills a keyspace with the given replication. The pairs change the usual settings.
func newOperator(t *testing.T, racks, replication string, pairs ...string) *operator {
	return hireOperator(t, pairs...).found(racks, replication)
}

// hireOperator returns an operator who has no nodes yet.
func hireOperator(t *testing.T, pairs ...string) *operator {
	o := &operator{T: t, password: "a long secret", racks: map[*machine]string{}, links: sicknet.New(1), remedies: map[string]func(string){}}
	o.usual = variables(slices.Concat([]string{
		"superuser_password", o.password, "authorizer", "CassandraAuthorizer", "internode_secret_file", secretFile(t),
	}, pairs)...).variables
	maps.DeleteFunc(o.usual, func(_, value string) bool { return value == "" })
	o.password = cmp.Or(o.usual["superuser_password"], "cassandra")
	o.key = "{keys: [{file: " + secretFile(t) + "}]}"
	return o
}

// found starts the first nodes, and fills the table k.t. The rack "-" stands for a start without --rack.
func (o *operator) found(racks, replication string) *operator {
	o.addNodes(racks)
	time.Sleep(30 * time.Second) // the nodes become voters
	o.run("CREATE KEYSPACE k WITH replication = "+replication, "CREATE TABLE k.t (p int PRIMARY KEY)")
	var inserts []string
	for p := range adviceRows {
		inserts = append(inserts, fmt.Sprintf("INSERT INTO k.t (p) VALUES (%d)", p))
	}
	o.run(inserts...)
	o.rows = map[string]int{"k.t": adviceRows}
	time.Sleep(5 * time.Second)
	return o
}

func (o *operator) run(statements ...string) {
	o.Helper()
	o.machines[0].must("cassandra:"+o.password, statements...)
}

// count runs statements at a consistency level, and returns how many rows they have returned.
func (o *operator) count(level cql.Consistency, statements ...string) (rows int) {
	o.Helper()
	conn, err := client.Dial(harness.Context(o.T), o.machines[0].host+":9042", client.Options{User: "cassandra", Password: o.password})
	must(o.T, err)
	defer conn.Close()
	for _, text := range statements {
		q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: level}}
		res, err := conn.Do(wire.OpQuery, q.Append(nil, conn.Version()))
		must(o.T, err)
		rows += len(res.Rows)
	}
	return rows
}

// settings returns the usual settings of a machine, together with some flags of helenus start. The pairs change the usual settings.
func (o *operator) settings(m *machine, flags map[string]string, pairs ...string) settings {
	s := settings{variables: maps.Clone(o.usual)}
	maps.Copy(s.variables, variables(pairs...).variables)
	if dead := flags["--replace-address"]; dead != "" {
		s.variables["replace_address_first_boot"] = dead
	}
	seed := o.machines[0]
	s.change = func(c *config.Config, options *instance.Options) {
		onDisk(c, options)
		if c.DC = flags["--dc"]; flags["--rack"] != "" {
			c.Rack, c.RackNamed = flags["--rack"], true
		}
		if seeds := flags["--seeds"]; seeds != "" {
			c.Seeds = strings.Split(strings.Trim(seeds, "'"), ",")
		}
		options.Reconfigure = func() (*config.Config, error) {
			now := o.settings(m, flags, pairs...)
			c := m.configure(seed, now)
			now.change(c, new(instance.Options))
			return c, nil
		}
		if o.adjust != nil {
			o.adjust(m, c, options)
		}
	}
	return s
}

func (o *operator) buy() *machine {
	o.bought++
	m := newMachine(o.T, o.bought)
	m.dial = o.links.Dialer(m.host, m.dial)
	return m
}

func (o *operator) startNode(flags map[string]string) {
	m := o.buy()
	o.machines, o.racks[m] = append(o.machines, m), flags["--rack"]
	m.start(o.machines[0], o.settings(m, flags))
}

func (o *operator) addNodes(racks string) {
	for rack := range strings.FieldsSeq(racks) {
		o.startNode(map[string]string{"--dc": "east", "--rack": strings.Trim(rack, "-")})
	}
}

// renew adds a node in each given rack, and then decommissions all older nodes.
func (o *operator) renew(racks string) {
	old := len(o.machines)
	o.addNodes(racks)
	for range old {
		m := o.machines[0]
		o.machines = o.machines[1:]
		m.tool("decommission")
		m.kill()
	}
}

// startAgain starts a stopped node. The pairs change its usual settings.
func (o *operator) startAgain(m *machine, pairs ...string) {
	m.start(o.machines[0], o.settings(m, map[string]string{"--dc": "east", "--rack": o.racks[m]}, pairs...))
	time.Sleep(10 * time.Second)
}

// change gives all nodes other settings, by restarting one after another.
func (o *operator) change(pairs ...string) {
	maps.Copy(o.usual, variables(pairs...).variables)
	for _, m := range o.machines {
		o.startAgain(m.stop())
	}
}

// whileOff stops all nodes, calls a function, and starts the nodes again.
func (o *operator) whileOff(do func()) {
	for _, m := range o.machines {
		m.stop()
	}
	do()
	var starting sync.WaitGroup
	for _, m := range o.machines {
		starting.Go(func() { o.startAgain(m) })
	}
	starting.Wait()
}

// loseLast loses the newest machine for good.
func (o *operator) loseLast() *machine {
	last := o.machines[len(o.machines)-1]
	o.machines = o.machines[:len(o.machines)-1]
	last.kill()
	time.Sleep(time.Minute)
	return last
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
