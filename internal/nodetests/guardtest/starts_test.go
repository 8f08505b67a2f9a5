package guardtest

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

func TestWhatTurnsLoginsOff(t *testing.T) {
	const logins = "authenticator: PasswordAuthenticator\n"
	byVariable := variables("authenticator", "PasswordAuthenticator")
	overFile := settings{file: stockLines, variables: byVariable.variables}
	for name, c := range map[string]struct {
		first, next settings
		open        bool
	}{
		"no variable":                  {byVariable, settings{}, false},
		"no file":                      {settings{file: logins}, settings{}, false},
		"no line":                      {settings{file: logins}, settings{file: "cdc_enabled: false"}, false},
		"a stock line as before":       {overFile, settings{file: stockLines}, false},
		"a stock line in a new file":   {byVariable, settings{file: stockLines}, false},
		"the password is removed":      {settings{file: stockLines + "superuser_password: cassandra"}, settings{file: stockLines}, false},
		"the line is changed back":     {settings{file: logins + "authorizer: CassandraAuthorizer"}, settings{file: stockLines}, true},
		"a line of the operator's own": {overFile, settings{file: "authenticator: org.apache.cassandra.auth.AllowAllAuthenticator"}, true},
		"a variable":                   {settings{file: logins}, variables("authenticator", "AllowAllAuthenticator"), true},
		"the image's own file at the path of a mounted one": {
			settings{file: logins}, settings{file: stockLines, change: func(c *config.Config, _ *instance.Options) { c.Protections.File = "" }}, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				m := newMachine(t, 1)
				m.start(m, c.first).stop().start(m, c.next)
				if m.isOpen() != c.open || m.stop().start(m, settings{}).isOpen() != c.open {
					t.Errorf("want open = %t:\n%s", c.open, m.log.String())
				}
			})
		})
	}
}

func TestLostVariableOfBlock(t *testing.T) {
	store := "{enabled: true, keystore: ../../../cql/certs/testdata/app.pem}"
	for name, value := range map[string]string{
		"client_encryption_options": store, "admin_encryption_options": store,
		"audit_logging_options": "{enabled: true, audit_logs_dir: " + t.TempDir() + "}",
	} {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				m := newMachine(t, 1)
				m.start(m, variables(name, value)).stop()
				m.refuses(m, settings{}, "HELENUS_"+strings.ToUpper(name)+"='{enabled: false}'")
				m.start(m, variables(name, "{enabled: false}")).stop().start(m, settings{}).stop()

				// A block may be removed from a file, but the file must not be forgotten together with its logins.
				const logins = "authenticator: PasswordAuthenticator\n"
				m.start(m, settings{file: logins + name + ": " + value}).stop()
				m.refuses(m, settings{}, name+" was on at the last start")
				m.start(m, settings{file: logins})
			})
		})
	}
}

func TestSecretEndsByBeingOptional(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, secret := newMachine(t, 1), secretFile(t)
		m.start(m, variables("internode_secret_file", secret)).stop()
		must(t, os.Remove(secret))
		m.refuses(m, settings{}, "internode_secret_file")
		m.start(m, variables("internode_secret_optional", "true")).stop().start(m, settings{})
	})
}

func TestDamagedRecord(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, logins := newMachine(t, 1), variables("authenticator", "PasswordAuthenticator")
		m.start(m, logins).stop()
		must(t, vfs.WriteFile(m.disk, smallfile.Protections.Path("data"), []byte("auth")))
		m.refuses(m, settings{}, "cannot tell whether it had logins")
		if m.start(m, logins).stop().start(m, settings{}).isOpen() {
			t.Error("the record was not written again")
		}
	})
}

func TestKeptLoginsOutlastEncryption(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, keys := newMachine(t, 1), variables("encryption_at_rest", "{keys: [{file: "+secretFile(t)+"}]}")
		m.start(m, variables("authenticator", "PasswordAuthenticator"))
		for range 2 {
			if m.stop().start(m, keys).isOpen() {
				t.Fatal(m.log.String())
			}
		}
	})
}

// TestKeptLoginsNeedARole loses the only role. The default account must not appear unasked in its place.
func TestKeptLoginsNeedARole(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, password := newMachine(t, 1), variables("superuser_password", "a long secret")
		m.start(m, password).must("cassandra:a long secret", "TRUNCATE system_auth.roles")
		m.stop()
		for range 2 {
			m.refuses(m, settings{}, "HELENUS_SUPERUSER_PASSWORD")
		}
		if m.start(m, password).stop().start(m, settings{}).isOpen() {
			t.Error("the logins are off")
		}
	})
}

// onDisk makes a node count as one that keeps its data.
func onDisk(_ *config.Config, o *instance.Options) { o.Memory = false }

// exposed returns settings with which a node listens for others beyond loopback. The bubble's network has no way out.
func exposed(s settings, change func(*instance.Options)) settings {
	s.change = func(c *config.Config, o *instance.Options) {
		own, listen := c.ListenAddress, o.Listen
		c.ListenAddress, c.BroadcastAddress = "0.0.0.0", own
		o.Listen = func(address string) (net.Listener, error) { return listen(strings.Replace(address, "0.0.0.0", own, 1)) }
		change(o)
	}
	return s
}

func TestOpenPortFoundsNoCluster(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		password, plainly := variables("superuser_password", "cassandra"), func(*instance.Options) {}
		m := newMachine(t, 1)
		m.refuses(m, exposed(password, plainly), "Set internode_secret_file on all nodes, or give --insecure")
		m.start(m, exposed(password, func(o *instance.Options) { o.Insecure = true }))
		m.stop().start(m, exposed(password, plainly))
		newMachine(t, 2).start(m, exposed(password, plainly))

		for i, s := range []settings{
			password,
			exposed(password, func(o *instance.Options) { o.InImage = true }),
			exposed(variables("superuser_password", "cassandra", "internode_secret_file", secretFile(t)), plainly),
			exposed(variables("authenticator", "PasswordAuthenticator"), plainly),
		} {
			other := newMachine(t, 3+i)
			other.start(other, s)
		}
	})
}

func TestCloudSnitchNeedsRack(t *testing.T) {
	inRack := func(rack string, pairs ...string) settings {
		s := variables(append(pairs, "endpoint_snitch", "Ec2Snitch")...)
		s.change = func(c *config.Config, o *instance.Options) {
			if onDisk(c, o); rack != "" {
				c.Rack, c.RackNamed = rack, true
			}
		}
		return s
	}
	harness.Bubble(t, func(t *testing.T) {
		a, b, c, d := newMachine(t, 1), newMachine(t, 2), newMachine(t, 3), newMachine(t, 4)
		a.refuses(a, inRack(""), "--rack")
		a.start(a, inRack("rack1")).stop().start(a, inRack(""))
		b.start(a, inRack("")) // the cluster has no racks
		c.start(a, inRack("1b"))
		d.refuses(a, inRack(""), "--rack")
		if status := a.tool("status"); strings.Contains(status, d.host) {
			t.Errorf("the refused node is a member:\n%s", status)
		}

		c.kill()
		time.Sleep(30 * time.Second)
		d.start(a, inRack("", "replace_address_first_boot", c.host)).stop().start(a, inRack(""))
		if rack := d.must("", "SELECT rack FROM system.local")[0][0]; string(rack) != "1b" {
			t.Errorf("the replacement is in rack %s", rack)
		}
	})
}

func TestRolesFollowTheRing(t *testing.T) {
	const root = "cassandra"
	factor := func(m *machine, want string) {
		m.t.Helper()
		time.Sleep(20 * time.Second)
		rows := m.must(root, "SELECT toJson(replication) FROM system_schema.keyspaces WHERE keyspace_name = 'system_auth'")
		if !strings.Contains(string(rows[0][0]), `"replication_factor": "`+want+`"`) {
			m.t.Fatalf("system_auth has %s, want the factor %s", rows[0][0], want)
		}
	}
	harness.Bubble(t, func(t *testing.T) {
		first := newMachine(t, 1)
		all := []*machine{first.start(first, variables("superuser_password", root))}
		for i, want := range []string{"2", "3", "3"} {
			all = append(all, newMachine(t, 2+i).start(first, settings{}))
			factor(first, want)
		}
		id := strings.Trim(string(all[3].must(root, "SELECT toJson(host_id) FROM system.local")[0][0]), `"`)
		all[3].kill()
		time.Sleep(30 * time.Second)
		first.tool("removenode", id) // no last copy is at stake
		all[2].tool("decommission")
		factor(first, "2")
		first.must(root, "ALTER KEYSPACE system_auth WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
		first.stop().start(first, variables("superuser_password", root))
		factor(first, "1")

		id = strings.Trim(string(all[1].must(root, "SELECT toJson(host_id) FROM system.local")[0][0]), `"`)
		all[1].kill()
		time.Sleep(30 * time.Second)
		if out, code := site.ToolAt(harness.Context(t), first.host+":7199", "removenode", id); code == 0 || !strings.Contains(out, "keyspaces: system_auth.") {
			t.Errorf("removenode ends with %d: %s", code, out)
		}
	})
	for _, s := range []settings{
		variables("authenticator", "PasswordAuthenticator"), variables("superuser_password", root, "system_auth_replicas", "0"),
	} {
		harness.Bubble(t, func(t *testing.T) {
			first := newMachine(t, 1)
			newMachine(t, 2).start(first.start(first, s), s)
			factor(first, "1")
		})
	}
}

// tap records the bytes that a listener's connections receive.
type tap struct {
	net.Listener
	mu       sync.Mutex
	received bytes.Buffer
}

type tappedConn struct {
	net.Conn
	tap *tap
}

func (l *tap) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	return tappedConn{c, l}, err
}

func (c tappedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.tap.mu.Lock()
	defer c.tap.mu.Unlock()
	c.tap.received.Write(b[:n])
	return n, err
}

func (l *tap) has(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Contains(l.received.String(), text)
}

func TestToolsEncryptWithTheToken(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, token, port := newMachine(t, 1), secretFile(t), new(tap)
		m.start(m, settings{change: func(_ *config.Config, o *instance.Options) {
			listen := o.Listen
			o.AdminTokenFile, o.Listen = token, func(address string) (l net.Listener, err error) {
				if l, err = listen(address); err != nil || !strings.HasSuffix(address, ":7199") {
					return l, err
				}
				port.Listener = l
				return port, nil
			}
		}})
		m.tool("-pwf", token, "flush")
		for _, login := range []string{"-pw other", "-u somebody -pw other"} {
			if out, code := site.ToolAt(harness.Context(t), m.host+":7199", strings.Fields(login+" flush")...); code == 0 || !strings.Contains(out, "requires its token") {
				t.Errorf("%s ends with %d: %s", login, code, out)
			}
		}
		if port.has("Authorization") || port.has("flush") {
			t.Error("a call has crossed the network in clear")
		}

		text, err := os.ReadFile(token)
		must(t, err)
		answer, err := harness.HTTP(t).Get(fmt.Sprintf("http://curl:%s@%s:7199/v1/", text, m.host))
		must(t, err)
		if must(t, answer.Body.Close()); answer.StatusCode != 200 || !port.has("Authorization") {
			t.Errorf("a plain caller gets %s", answer.Status)
		}
	})
}
