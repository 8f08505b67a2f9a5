//go:build outside

package ring

import (
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
)

// Medusa calls sudo and service, and a test must do without root. These stand in for them.
const (
	sudoScript = `#!/bin/sh
[ "$1" = -u ] && shift 2
exec "$@"
`
	serviceScript = `#!/bin/sh
cd "$CASSANDRA_CONF" || exit 1
case $2 in
start)
  rm -f ready
  cassandra -f -p pid --ready-file ready --admin-address "$(cat address)" >>system.log 2>&1 </dev/null &
  until [ -e ready ]; do kill -0 $! 2>/dev/null || exit 1; sleep 0.1; done ;;
stop)
  pid=$(cat pid) && kill "$pid" || exit 1
  while kill -0 "$pid" 2>/dev/null && [ -e pid ]; do sleep 0.1; done ;;
esac
`
	medusaYAML = `data_file_directories: [%[1]s/data]
commitlog_directory: %[1]s/commitlog
saved_caches_directory: %[1]s/saved_caches
hints_directory: %[1]s/hints
listen_address: %[2]s
rpc_address: %[2]s
seed_provider: [{class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{seeds: "%[3]s"}]}]
materialized_views_enabled: true
authenticator: PasswordAuthenticator
authorizer: CassandraAuthorizer
`
	// Medusa's settings say only where the store and the node are, and how to log in. The nodes' addresses have no names.
	medusaINI = `[storage]
storage_provider = local
base_path = %[3]s
bucket_name = backups
fqdn = %[2]s
[cassandra]
config_file = %[1]s/cassandra.yaml
nodetool_host = %[2]s
resolve_ip_addresses = False
cql_username = cassandra
cql_password = cassandra
`
)

// site is a cluster that is installed as Cassandra's packages do it, with a folder for each machine.
type site struct {
	*start.Ring // only for the addresses
	t           *testing.T
	root        string
}

// newSite starts nodes at net.1, net.2 and so on, whose backups go to a store.
func newSite(t *testing.T, net string, nodes int, store string) *site {
	s := &site{Ring: start.Addresses(net, nodes), t: t, root: t.TempDir()}
	bin, err := start.Binary()
	must(t, err)
	write := func(name, text string) {
		must(t, os.MkdirAll(filepath.Dir(name), 0o755))
		must(t, os.WriteFile(name, []byte(text), 0o755))
	}
	write(s.root+"/bin/sudo", sudoScript)
	write(s.root+"/bin/service", serviceScript)
	must(t, os.Symlink(bin, s.root+"/bin/nodetool"))
	must(t, os.Symlink(bin, s.root+"/bin/cassandra"))
	for i := range nodes {
		write(s.home(i)+"/address", s.Host(i))
		write(s.home(i)+"/cassandra.yaml", fmt.Sprintf(medusaYAML, s.home(i), s.Host(i), s.Host(0)))
		write(s.home(i)+"/medusa.ini", fmt.Sprintf(medusaINI, s.home(i), s.Host(i), store))
	}
	t.Cleanup(func() {
		for i := range nodes {
			_ = s.command(i, "service cassandra stop").Run() // it may be down
			if log, _ := os.ReadFile(s.home(i) + "/system.log"); t.Failed() {
				t.Logf("node %s:\n%s", s.Host(i), log)
			}
		}
	})
	s.all(func(int) string { return "service cassandra start" })
	return s
}

func (s *site) home(i int) string { return filepath.Join(s.root, s.Host(i)) }

// command returns a line of the shell of node i's machine.
func (s *site) command(i int, line string) *osexec.Cmd {
	cmd := osexec.Command("/bin/sh", "-c", `medusa() { "$HELENUS_MEDUSA" --config-file "$PWD/medusa.ini" "$@"; }; `+line)
	cmd.Dir = s.home(i)
	cmd.Env = append(cmd.Environ(), "CASSANDRA_CONF="+s.home(i), "PATH="+s.root+"/bin:"+os.Getenv("PATH"))
	return cmd
}

// all runs a line on each machine at once, as Medusa's commands for clusters do by SSH. It leaves out those with "".
func (s *site) all(line func(i int) string) {
	s.t.Helper()
	var wg sync.WaitGroup
	for i := range s.Nodes {
		wg.Go(func() {
			if out, err := s.command(i, line(i)).CombinedOutput(); err != nil || strings.Contains(string(out), "ERROR") {
				s.t.Errorf("node %s: %s: %v\n%s", s.Host(i), line(i), err, out)
			}
		})
	}
	if wg.Wait(); s.t.Failed() {
		s.t.FailNow()
	}
}

func (s *site) each(line string) {
	s.t.Helper()
	s.all(func(int) string { return line })
}

// with calls f with a session.
func (s *site) with(f func(*gocql.Session)) {
	s.t.Helper()
	session := awaitLogin(s.t, s.Ring, 0)
	defer start.CloseSession(session)
	f(session)
}

// TestMedusa has Medusa back up a cluster, and restore it in place, on empty disks, into a ring that runs, and to other machines.
func TestMedusa(t *testing.T) {
	if os.Getenv("HELENUS_MEDUSA") == "" {
		t.Fatal("make medusa installs Medusa and runs this")
	}
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			store := t.TempDir()
			s := newSite(t, fmt.Sprintf("127.15.%d", nodes), nodes, store)
			var queries, want []string
			backUp := func(name string) {
				t.Helper()
				s.with(func(c *gocql.Session) { want = contents(t, c, queries...) })
				s.each("medusa backup --backup-name " + name)
				s.each("medusa verify --backup-name " + name + " --enable-md5-checks")
			}
			check := func(s *site, when string) {
				t.Helper()
				expectContents(t, s.Ring, when, want, queries)
				s.with(func(c *gocql.Session) {
					exec(t, c, "CREATE TABLE shop.probe (k int PRIMARY KEY)", "DROP TABLE shop.probe")
				})
				t.Logf("%s: %d rows are equal on each node", when, len(want))
			}
			restore := func(name string) string { return `medusa restore-node --temp-dir "$PWD" --backup-name ` + name }
			s.with(func(c *gocql.Session) {
				queries = fillShop(t, s.Ring, c)
			})
			backUp("first")
			s.with(func(c *gocql.Session) { spoilShop(t, c) })
			s.each("service cassandra stop")
			s.each(restore("first"))
			check(s, "in place")

			s.each("service cassandra stop && rm -r data/* commitlog/* hints/* saved_caches/*")
			s.each(restore("first"))
			check(s, "on empty disks")

			s.with(func(c *gocql.Session) {
				exec(t, c, "UPDATE shop.hits SET n = n + 1 WHERE k = 2", "DELETE FROM shop.t WHERE k = 7")
			})
			backUp("second") // differential, after a restore
			s.all(func(i int) string { return map[int]string{nodes - 1: restore("second")}[i] })
			check(s, "one node while the others run")

			other := newSite(t, fmt.Sprintf("127.15.%d", nodes+1), nodes, store)
			other.each("service cassandra stop")
			other.all(func(i int) string {
				return strings.Replace(restore("second --remote"), "medusa", "medusa --fqdn "+s.Host(i), 1)
			})
			check(other, "on other machines")
			check(s, "beside its clone")
		})
	}
}
