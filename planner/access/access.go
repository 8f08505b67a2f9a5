// Package access manages roles, permissions and service levels, which are stored in system_auth, and executes the statements about
// them. Main type: Manager, one per node. It caches the permissions of each role for a while. Source:
// org.apache.cassandra.auth.CassandraRoleManager, CassandraAuthorizer.
package access

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"log/slog"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// Options enable authentication and authorization.
type Options struct {
	Backend     exec.Writer
	Partitioner token.Partitioner
	// Passwords says that roles can have passwords.
	Passwords bool
	// Authorize enables permission checks (CassandraAuthorizer). Without it, only the logins are protected (see allowall.go).
	Authorize bool
	auth.Settings
	// CIDRModeNamed says that the operator has chosen whether CIDR groups are enforced or only monitored.
	CIDRModeNamed bool
	// Changed, unless nil, is called after this node may have changed roles or permissions. It must not block.
	Changed func()
	// Locked, unless nil, is called after a statement has forbidden another role to log in.
	Locked func(ctx context.Context, role string)
	// Datacenter is the name of this node's data center.
	Datacenter string
	// Log is the logger. It must not be nil if CheckCIDRs is set.
	Log *slog.Logger
	// Datacenters returns the names of the existing data centers.
	Datacenters func() []string
	// First holds the name and password of the initial superuser. If the password is set, that role is created in place of the default
	// account "cassandra".
	First FirstRole
}

// Manager manages the roles. It is safe for concurrent use.
type Manager struct {
	o   Options
	own own

	profiles    *cache[profile]
	permissions *cache[grantSet]
	credentials *cache[auth.Role]
	// identities maps the identity in a certificate to its role.
	identities *cache[string]
	// networks caches all CIDR groups in a single entry.
	networks *cache[networks]
	// wake wakes the goroutine that runs Refresh.
	wake chan struct{}
	cidr cidrStats
}

// New returns a Manager.
func New(o Options) *Manager {
	o.Settings = cmp.Or(o.Settings, auth.DefaultSettings())
	m := &Manager{o: o, wake: make(chan struct{}, 1)}
	m.profiles = newCache(o.Caches[auth.RolesCache], m.wake, m.readProfile)
	m.permissions = newCache(o.Caches[auth.PermissionsCache], m.wake, m.readGranted)
	m.credentials = newCache(o.Caches[auth.CredentialsCache], m.wake, m.readCredentials)
	m.identities = newCache(o.Caches[auth.CredentialsCache], m.wake, m.readIdentity)
	m.networks = newCache(auth.CachePolicy{Validity: 2 * o.CIDRRefresh, UpdateInterval: o.CIDRRefresh, MaxEntries: 1, ActiveUpdate: true}, m.wake, m.readNetworks)
	m.own = own{
		readLevel: o.ReadLevel, writeLevel: o.WriteLevel, changed: o.Changed,
		w: o.Backend, modifier: exec.NewModifier(o.Backend, exec.BatchLimits{}, exec.OverflowReject), plans: map[string]*ownPlan{},
		env: planner.Env{Partitioner: o.Partitioner, Functions: exec.FunctionEnv(o.Backend), Version: cql.V5},
	}
	return m
}

// Login returns the named role, so that the caller can check a password against it. The result ok is false if the role does not exist.
func (m *Manager) Login(name string) (r auth.Role, ok bool, err error) {
	x, err := m.credentials.get(context.Background(), name)
	if err != nil || x == nil {
		return r, false, err
	}
	return *x, true, nil
}

func (m *Manager) readCredentials(ctx context.Context, name string) (*auth.Role, error) {
	r, ok, err := m.role(ctx, name)
	if !ok {
		return nil, err
	}
	return &r.Role, err
}

// Identity returns the name and the properties of the role that a certificate's identity is mapped to. The name is "" if the identity has
// no role.
func (m *Manager) Identity(identity string) (name string, r auth.Role, err error) {
	found, err := m.identities.get(context.Background(), identity)
	if err != nil || found == nil {
		return "", r, err
	}
	r, _, err = m.Login(*found)
	return *found, r, err
}

func (m *Manager) readIdentity(ctx context.Context, identity string) (*string, error) {
	rows, err := m.own.ask(ctx, "SELECT role FROM system_auth.identity_to_role WHERE identity = ?", []byte(identity))
	if len(rows) == 0 {
		return nil, err
	}
	return new(string(rows[0][0])), err
}

// The account that Cassandra creates when authentication is enabled.
const (
	defaultSuperuser = "cassandra"
	// defaultPasswordHash is the bcrypt hash of "cassandra".
	defaultPasswordHash = "$2a$10$UO3e0EfTJxiChI2NQlrFl.P5peNpk9wWQ73ZdQ/dzUIDHtqB03brG"
)

// errDefaultPassword is returned if other machines could log in to the default account with its default password.
var errDefaultPassword = cql.Invalidf("the role cassandra has its default password: change it (ALTER ROLE cassandra WITH PASSWORD = '..') " +
	"while the node listens on loopback only, or set superuser_password")

// errRolesLost is returned if nobody could log in, and the settings do not say which password the superuser had.
var errRolesLost = cql.Invalidf("the node keeps the logins of its last start, but it has no role left, so nobody could log in. Start it once with " +
	"a password in HELENUS_SUPERUSER_PASSWORD. For the role cassandra with the password cassandra instead, start it once with:\n" +
	"  HELENUS_AUTHENTICATOR=PasswordAuthenticator")

// EnsureSuperuser creates the default account if there are no roles. It returns an error if this account has its default password, unless
// the parameter "loopback" is true. The caller passes true if clients can connect only from this machine, or if the operator has allowed
// the default password.
//
// The result "done" is false if other nodes that hold the roles did not answer. The caller must then try again later. Source:
// CassandraRoleManager.setupDefaultRole.
func (m *Manager) EnsureSuperuser(ctx context.Context, loopback bool) (done bool, err error) {
	err = m.ensureSuperuser(ctx, loopback, 0)
	if e, ok := errors.AsType[*cql.Error](err); ok {
		switch e.Code {
		case cql.CodeUnavailable, cql.CodeReadTimeout, cql.CodeWriteTimeout, cql.CodeReadFailure, cql.CodeWriteFailure:
			return false, nil
		}
	}
	return err == nil, err
}

// EnsureIdleSuperuser creates the default account on a node without logins, as Cassandra does. The account gives way to the first
// superuser that the settings name later.
func (m *Manager) EnsureIdleSuperuser(ctx context.Context) error {
	return m.ensureSuperuser(ctx, true, idleTimestamp)
}

func (m *Manager) ensureSuperuser(ctx context.Context, loopback bool, timestamp int64) error {
	if err := m.ensureFirstRole(ctx, m.o.First); err != nil {
		return err
	}
	r, ok, err := m.role(ctx, defaultSuperuser)
	if err != nil {
		return err
	}
	// The first role can seem to be missing just after a new node has taken its range. The default account must not take its place.
	first := m.o.First
	if !ok && (first.isOwn() || (first.Exists && !first.Alone) || (first.Awaited && first.Password == "")) {
		return nil
	}
	if !ok {
		some, err := m.HasRoles(ctx)
		if err != nil || some {
			return err
		}
		if m.o.First.Exists {
			return errRolesLost
		}
	}
	if (!ok || r.SaltedHash == defaultPasswordHash) && !loopback {
		return errDefaultPassword
	}
	// The account is written with a timestamp of at most 0. Other nodes may hold later changes to the account, and a node that starts
	// alone must not overwrite those changes.
	if !ok {
		_, err = m.own.ask(ctx, "INSERT INTO system_auth.roles (role, is_superuser, can_login, salted_hash) VALUES (?, true, true, ?) USING TIMESTAMP ?",
			[]byte(defaultSuperuser), []byte(defaultPasswordHash), binary.BigEndian.AppendUint64(nil, uint64(timestamp)))
		m.logCreated(defaultSuperuser, err)
	}
	return err
}

// SchemaChanged updates permissions after the given user has changed the schema. The user gets all permissions on each created object, and
// the permissions on dropped objects are removed. Source: SchemaAlteringStatement.grantPermissionsToCreator, AuthSchemaChangeListener.
func (m *Manager) SchemaChanged(ctx context.Context, user string, res *schema.Result) error {
	if !m.o.Authorize {
		return nil
	}
	for _, f := range res.Dropped {
		if err := m.revokeAllOn(ctx, auth.Function(f.Keyspace, f.Name, f.Args)); err != nil {
			return err
		}
	}
	if put, ok := res.Change.(*schema.PutFunction); ok && res.Answer.Change == "CREATED" {
		r := auth.Function(put.Function.Keyspace, put.Function.Name, put.Function.Args)
		return m.grant(ctx, user, r, r.Applicable())
	}
	for _, e := range res.Events {
		var on []auth.Resource
		switch e.Target {
		case "KEYSPACE":
			on = []auth.Resource{auth.Keyspace(e.Keyspace), auth.FunctionsIn(e.Keyspace)}
		case "TABLE":
			on = []auth.Resource{auth.Table(e.Keyspace, e.Name)}
		default:
			continue
		}
		if e.Change == "DROPPED" && e.Target == "KEYSPACE" {
			on = append(on, auth.Tables(e.Keyspace))
		}
		for _, r := range on {
			var err error
			switch e.Change {
			case "CREATED":
				if t := m.o.Backend.Schema().Table(e.Keyspace, e.Name); t != nil && t.View != nil {
					continue // a view has the permissions of its base table
				}
				err = m.grant(ctx, user, r, r.Applicable())
			case "DROPPED":
				err = m.revokeAllOn(ctx, r)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
