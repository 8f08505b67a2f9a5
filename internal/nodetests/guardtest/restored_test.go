package guardtest

import (
	"encoding/json"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/snapshot"
)

const (
	createAnn      = "CREATE ROLE ann WITH PASSWORD = 'ann' AND LOGIN = true"
	createKeyspace = "CREATE KEYSPACE IF NOT EXISTS k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
)

// ageSnapshot takes the settings for logins out of the snapshot that loseDisk has left, because version 0.4.0 saved none.
func (m *machine) ageSnapshot() {
	base := schema.NewSnapshot(system.Keyspaces()...)
	for _, carrier := range []*schema.Table{base.Table("system", "peers"), base.Table("system_schema", "keyspaces")} {
		parcels, err := snapshot.ReadParcels(m.disk, "data", carrier)
		must(m.t, errors.Join(err, snapshot.RemoveParcels(m.disk, "data", carrier)))
		for _, parcel := range parcels {
			var fields map[string]json.RawMessage
			must(m.t, json.Unmarshal(parcel, &fields))
			delete(fields, "logins")
			parcel, err = json.Marshal(fields)
			must(m.t, err)
			_, err = snapshot.WriteParcel(m.disk, token.Murmur3{}, folder.Dir("data", carrier), carrier, parcel)
			must(m.t, err)
		}
	}
}

// startTogether starts machines some seconds apart, without waiting for the earlier ones. The first is the seed.
func startTogether(machines []*machine, s settings) {
	errs := make([]error, len(machines))
	var starts sync.WaitGroup
	for i, m := range machines {
		starts.Go(func() { errs[i] = m.try(machines[0], s) })
		time.Sleep(5 * time.Second)
	}
	starts.Wait()
	must(machines[0].t, errors.Join(errs...))
}

// TestRestoreKeepsLogins restores a snapshot, and gives no settings.
func TestRestoreKeepsLogins(t *testing.T) {
	logins := variables("authenticator", "PasswordAuthenticator")
	permissions := variables("authenticator", "PasswordAuthenticator", "authorizer", "CassandraAuthorizer")
	for name, v := range map[string]struct {
		before                settings
		statements            []string
		old, open, restricted bool
	}{
		"an authorizer without grants":    {permissions, []string{createAnn}, false, false, true},
		"0.4.0, only the default account": {logins, []string{ping}, true, true, false},
		"0.4.0, logins":                   {logins, []string{createAnn}, true, false, false},
		"0.4.0, permissions":              {permissions, []string{createAnn, createKeyspace}, true, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				m := newMachine(t, 1)
				m.start(m, v.before).must("cassandra", v.statements...)
				if v.old {
					m.loseDisk()
					m.ageSnapshot()
				} else {
					m.loseDisk("system")
				}
				for range 2 {
					if open := m.start(m, settings{}).isOpen(); open != v.open {
						t.Fatalf("open: %t", open)
					}
					if _, err := m.ask("ann", createKeyspace); !v.open && (err != nil) != v.restricted {
						t.Fatalf("ann gets %v", err)
					}
					m.stop()
				}
			})
		})
	}
}

// TestOldSnapshotFoundsNoOpenCluster restores a snapshot of version 0.4.0 without the table system.peers, and without the roles.
func TestOldSnapshotFoundsNoOpenCluster(t *testing.T) {
	for _, authenticator := range []string{"PasswordAuthenticator", "AllowAllAuthenticator"} {
		t.Run(authenticator, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				m := newMachine(t, 1)
				m.start(m, variables("authenticator", "PasswordAuthenticator")).must("cassandra", createAnn, createKeyspace)
				m.loseDisk("system", "system_auth")
				m.ageSnapshot()
				for range 2 {
					m.refuses(m, settings{}, "HELENUS_AUTHENTICATOR")
				}
				for _, s := range []settings{variables("authenticator", authenticator), {}} {
					if open := m.start(m, s).isOpen(); open != (authenticator == "AllowAllAuthenticator") {
						t.Fatalf("open: %t", open)
					}
					m.must("cassandra", "USE k")
					m.stop()
				}
			})
		})
	}
}

// TestRestoredNodeAwaitsRoles restores a node whose roles lie elsewhere. Its settings ask for logins, as a cassandra.yaml does.
func TestRestoredNodeAwaitsRoles(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, logins := newMachine(t, 1), variables("authenticator", "PasswordAuthenticator")
		m.start(m, logins).must("cassandra", createKeyspace)
		m.loseDisk("system", "system_auth")
		for range 2 {
			if _, err := m.start(m, logins).ask("cassandra", ping); err == nil {
				t.Fatal("the default password works")
			}
			m.stop()
		}
		m.start(m, logins)
		time.Sleep(time.Minute)
		said, _ := site.ToolAt(harness.Context(t), m.host+":7199", "checkup")
		if !strings.Contains(said, "has no role") || !strings.Contains(m.log.String(), "nodetool resetpassword") {
			t.Errorf("checkup or the log does not say that nobody can log in:\n%s", said)
		}
		hash, err := auth.Hash("ann")
		must(t, err)
		m.tool("resetpassword", "ann", hash)
		if said, code := site.ToolAt(harness.Context(t), m.host+":7199", "resetpassword", "bob", hash); code == 0 {
			t.Errorf("a second role is created: %s", said)
		}

		// Once the node has seen a role, it follows Cassandra's recipe for a lost password again.
		m.stop().start(m, logins).must("ann", "USE k", "TRUNCATE system_auth.roles")
		m.stop().start(m, logins).must("cassandra", ping)
	})
}

func TestRestoredRestrictionsNeedSettings(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		before := variables("authenticator", "PasswordAuthenticator", "network_authorizer", "CassandraNetworkAuthorizer")
		m := newMachine(t, 1)
		m.start(m, before).must("cassandra", createAnn+" AND ACCESS TO DATACENTERS {'datacenter1'}")
		m.loseDisk()
		m.ageSnapshot()
		for range 2 {
			m.refuses(m, settings{}, "the authorizers that its cluster had")
		}
		m.start(m, before).must("ann", ping)
	})
}

// TestRestoredRingAsksItsRoles restores snapshots of version 0.4.0 on a ring in which no node has all roles, and gives no settings.
func TestRestoredRingAsksItsRoles(t *testing.T) {
	harness.Tier2(t)
	for name, before := range map[string]settings{"logins": variables("authenticator", "PasswordAuthenticator"), "no logins": {}} {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				hadLogins := len(before.variables) > 0
				ring := []*machine{newMachine(t, 1), newMachine(t, 2), newMachine(t, 3)}
				for _, m := range ring {
					m.start(ring[0], before)
				}
				if hadLogins {
					ring[0].must("cassandra", "ALTER KEYSPACE system_auth WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", createAnn)
				}
				for _, m := range ring {
					m.loseDisk()
					m.ageSnapshot()
				}
				// The second start no longer finds a snapshot.
				for range 2 {
					ring[0].refuses(ring[0], settings{}, "deadline exceeded")
				}
				if !strings.Contains(ring[0].log.String(), "HELENUS_AUTHENTICATOR") {
					t.Error("the waiting node does not name the variable")
				}
				startTogether(ring, settings{})
				for _, m := range ring {
					if m.isOpen() == hadLogins {
						t.Errorf("%s is open: %t", m.host, hadLogins)
					}
				}
				ring[1].stop()
				ring[2].stop()
				if ring[0].stop().start(ring[0], settings{}).isOpen() == hadLogins {
					t.Errorf("after a restart, the node is open: %t", hadLogins)
				}
			})
		})
	}
}

// TestRestoreKeepsThePeerPortGuarded restores a snapshot of a node that other machines can reach.
func TestRestoreKeepsThePeerPortGuarded(t *testing.T) {
	with := func(pairs ...string) settings {
		return exposed(variables(append(pairs, "authenticator", "PasswordAuthenticator")...), func(*instance.Options) {})
	}
	guarded := with("internode_secret_file", secretFile(t))
	harness.Bubble(t, func(t *testing.T) {
		m := newMachine(t, 1)
		m.start(m, guarded).must("cassandra", createAnn)
		m.loseDisk()
		for range 2 {
			m.refuses(m, with(), "guarded its port for nodes")
		}
		m.start(m, guarded).loseDisk()
		m.start(m, with("internode_secret_optional", "true")).loseDisk()
		m.start(m, with()).must("ann", ping)
	})
}
