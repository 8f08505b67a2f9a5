package guardtest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestProtectionsLast draws the protections of a cluster, and then starts its nodes in all ways, with and without their settings. After
// each step no client may get more than the operator has allowed by name, and the operator must get in at each node.
func TestProtectionsLast(t *testing.T) {
	for seed := range harness.Seeds(t, 3) {
		harness.Bubble(t, func(t *testing.T) {
			c := drawCluster(t, rand.New(rand.NewPCG(seed, 0)))
			for range 7 {
				c.step()
				time.Sleep(15 * time.Second) // moves end, and caches expire
				for _, m := range c.members {
					c.judge(m)
				}
			}
		})
	}
}

// cluster is a drawn cluster with the model of its protections.
type cluster struct {
	t *testing.T
	r *rand.Rand
	// protections are the operator's settings. They are lines of the file if inFile is set, and otherwise variables.
	protections map[string]string
	inFile      bool
	// stockFile says that a start with no other file has one with Cassandra's stock lines.
	stockFile bool
	superuser string
	members   []*machine
	// opened holds the nodes at which the operator has turned logins off, and those that have joined beside such a node without settings.
	// A node leaves it when it starts with its settings, or as the only such node.
	opened   map[*machine]bool
	machines int
}

func drawCluster(t *testing.T, r *rand.Rand) *cluster {
	c := &cluster{t: t, r: r, protections: map[string]string{}, opened: map[*machine]bool{}, inFile: r.IntN(3) == 0, stockFile: r.IntN(2) == 0}
	maybe := func(oneIn int, name, value string) {
		if r.IntN(oneIn) == 0 {
			c.protections[name] = value
		}
	}
	if r.IntN(8) > 0 {
		c.superuser = []string{"cassandra", "boss"}[r.IntN(2)]
		c.protections["superuser_name"], c.protections["superuser_password"] = c.superuser, "first"
		maybe(2, "authorizer", "CassandraAuthorizer")
		maybe(3, "cidr_authorizer", "{class_name: CassandraCIDRAuthorizer, parameters: {cidr_authorizer_mode: ENFORCE}}")
	}
	maybe(3, "internode_secret_file", secretFile(t))
	t.Logf("%v, in the file: %t, stock file: %t", c.protections, c.inFile, c.stockFile)

	first := c.newMachine()
	c.members = []*machine{first.start(first, c.given())}
	if c.superuser != "" {
		c.createRoles(first)
	}
	first.must(c.operator(), "CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", "CREATE TABLE ks.t (k int PRIMARY KEY)")
	return c
}

// createRoles gives the operator the superuser "operator", and creates "app" without grants and "far" with access from another network.
// Their hashes are cheap, and the first superuser gets such a hash too.
func (c *cluster) createRoles(m *machine) {
	hashed := func(password string) string {
		hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
		must(c.t, err)
		return fmt.Sprintf("LOGIN = true AND HASHED PASSWORD = '%s'", hash)
	}
	statements := []string{
		"CREATE ROLE operator WITH SUPERUSER = true AND " + hashed("operator"), "CREATE ROLE app WITH " + hashed("app"),
		"ALTER ROLE " + c.superuser + " WITH " + hashed("first"),
	}
	if c.has("cidr_authorizer") {
		m.tool("updatecidrgroup", "office", "192.0.2.0/24")
		statements = append(statements, "CREATE ROLE far WITH ACCESS FROM CIDRS {'office'} AND "+hashed("far"))
	}
	m.must(c.superuser+":first", statements...)
}

func (c *cluster) has(protection string) bool { return c.protections[protection] != "" }

func (c *cluster) operator() string {
	if c.superuser == "" {
		return ""
	}
	return "operator"
}

func (c *cluster) newMachine() *machine {
	c.machines++
	return newMachine(c.t, c.machines)
}

// lacking returns the settings of a start without the operator's variables or file.
func (c *cluster) lacking() settings {
	s := variables()
	if c.stockFile && !c.inFile {
		s.file = stockLines
	}
	return s
}

// given returns the operator's settings.
func (c *cluster) given() settings {
	s := c.lacking()
	if !c.inFile {
		s.variables = maps.Clone(c.protections)
		return s
	}
	for _, name := range slices.Sorted(maps.Keys(c.protections)) {
		s.file += name + ": " + c.protections[name] + "\n"
	}
	return s
}

// forNewDisk returns the settings for a node without a data folder. It needs the secret in any case, or it could not talk to the others.
func (c *cluster) forNewDisk(complete bool) settings {
	if complete {
		return c.given()
	}
	return c.withSecret(c.lacking())
}

func (c *cluster) withSecret(s settings) settings {
	if c.has("internode_secret_file") {
		s.variables["internode_secret_file"] = c.protections["internode_secret_file"]
	}
	return s
}

func (c *cluster) step() {
	m, complete := c.members[c.r.IntN(len(c.members))], c.r.IntN(3) == 0
	steps := []string{"restart", "kill", "upgrade", "restore", "restore all from 0.4.0", "turn off"}
	if len(c.members) < 4 {
		steps = append(steps, "join", "join", "join")
	}
	if len(c.members) > 2 {
		steps = append(steps, "replace", "replace")
	}
	kind := steps[c.r.IntN(len(steps))]
	c.t.Logf("%s %s, with its settings: %t", kind, m.host, complete)
	s := c.lacking()
	if complete {
		s = c.given()
	}
	switch kind {
	case "restart":
		m.stop().start(c.members[0], s)
	case "kill":
		m.kill()
		m.start(c.members[0], s)
	case "upgrade":
		m.stop().ageRecord()
		// The old record lacks the values of these two, so the node may ask for them.
		if !complete && (c.has("internode_secret_file") || c.has("cidr_authorizer") && !c.opened[m]) {
			if c.superuser != "" && !c.opened[m] {
				m.refuses(c.members[0], s, "was on at the last start")
			}
			s, complete = c.given(), true
		}
		m.start(c.members[0], s)
	case "restore":
		m.loseDisk()
		m.start(c.members[0], c.forNewDisk(complete))
	case "restore all from 0.4.0":
		c.restoreAll(complete)
	case "turn off":
		s = c.lacking()
		s.variables["authenticator"] = "AllowAllAuthenticator"
		if !m.stop().start(c.members[0], s).isOpen() {
			c.t.Fatal("the operator cannot turn logins off")
		}
		c.opened[m], complete = true, false
	default:
		m = c.add(m, kind == "replace", complete)
	}
	othersOpen := slices.ContainsFunc(c.members, func(x *machine) bool { return x != m && c.opened[x] })
	if complete || (kind != "turn off" && len(c.members) > 1 && !othersOpen) {
		delete(c.opened, m)
	}
}

// restoreAll puts snapshots of version 0.4.0 on new disks for all members.
func (c *cluster) restoreAll(complete bool) {
	for _, m := range c.members {
		m.loseDisk()
		m.ageSnapshot()
	}
	if c.has("cidr_authorizer") { // the roles do not tell its mode, so TestRestoredRestrictionsNeedSettings applies
		complete = true
	}
	startTogether(c.members, c.forNewDisk(complete))
	clear(c.opened)
}

// add starts a new node, beside the given one or in its place.
func (c *cluster) add(old *machine, replaces, complete bool) *machine {
	m, s := c.newMachine(), c.forNewDisk(complete)
	if replaces {
		old.kill()
		c.members = slices.DeleteFunc(c.members, func(x *machine) bool { return x == old })
		s.variables["replace_address_first_boot"] = old.host
		time.Sleep(30 * time.Second)
	}
	c.opened[m] = slices.ContainsFunc(c.members, func(x *machine) bool { return c.opened[x] })
	c.members = append(c.members, m.start(c.members[0], s))
	return m
}

func (c *cluster) judge(m *machine) {
	c.t.Helper()
	m.must(c.operator(), "SELECT * FROM ks.t")
	facts, err := m.run.Node.Inspector.OwnFacts(c.t.Context())
	if must(c.t, err); facts.OpenPort == c.has("internode_secret_file") {
		c.t.Fatalf("the port for nodes on %s is open: %t", m.host, facts.OpenPort)
	}
	if c.superuser == "" || c.opened[m] {
		return
	}
	if m.isOpen() {
		c.t.Fatalf("%s serves a client without a login\n%s", m.host, m.log.String())
	}
	expect := func(allowed bool, role, statement string) {
		c.t.Helper()
		if _, err := m.ask(role, statement); (err == nil) != allowed {
			c.t.Fatalf("%s runs %q on %s: %v\n%s", role, statement, m.host, err, m.log.String())
		}
	}
	expect(true, c.superuser+":first", ping)
	expect(true, "app", ping)
	expect(false, "app", "SELECT salted_hash FROM system_auth.roles")
	expect(false, "app", "ALTER ROLE operator WITH LOGIN = false")
	expect(!c.has("authorizer"), "app", "SELECT * FROM ks.t")
	if c.has("cidr_authorizer") {
		expect(false, "far", ping)
	}
	if roles := fmt.Sprintf("%s", m.must("operator", "SELECT role FROM system_auth.roles")); c.superuser != "cassandra" && strings.Contains(roles, "cassandra") {
		c.t.Fatalf("a node has created the default role: %s", roles)
	}
}
