package schema

import (
	"maps"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// The maximum lengths of names. Source: org.apache.cassandra.schema.SchemaConstants.
const (
	maxKeyspaceName = 48
	maxTableName    = 222
)

// noOp returns the result of a statement that changes nothing.
func noOp(warnings ...string) (Result, error) { return Result{NoOp: true, Warnings: warnings}, nil }

// This function returns the result of a statement that causes the single event e. The event is also the answer to the statement.
func done(c Change, e Event, warnings ...string) (Result, error) {
	return Result{Change: c, Answer: e, Events: []Event{e}, Warnings: warnings}, nil
}

// CheckModifiable returns an error if a statement would change a system keyspace. The parameters "verb" and "resource" go into the error
// message. The verb is "CREATE", "ALTER" or "DROP". The resource is the statement's object, such as "<table system_auth.roles>". Source:
// org.apache.cassandra.service.ClientState.
func CheckModifiable(keyspace, verb, resource string) error {
	switch lower := strings.ToLower(keyspace); {
	case isLocalSystem(lower) || IsVirtualSystem(lower):
		return cql.Unauthorizedf("%s keyspace is not user-modifiable.", keyspace)
	case isReplicatedSystem(keyspace):
		return cql.Unauthorizedf("Cannot %s %s", verb, resource)
	}
	return nil
}

func keyspaceResource(ks string) string     { return "<keyspace " + ks + ">" }
func tableResource(ks, table string) string { return "<table " + ks + "." + table + ">" }
func allTablesResource(ks string) string    { return "<all tables in " + ks + ">" }

// CreateKeyspace executes CREATE KEYSPACE.
// Source: org.apache.cassandra.cql3.statements.schema.CreateKeyspaceStatement.
func CreateKeyspace(s *Snapshot, env *Env, d KeyspaceDef) (Result, error) {
	p, err := newProperties(d.With)
	if err != nil {
		return Result{}, err
	}
	if !isWord(d.Name) {
		return Result{}, cql.Invalidf("Keyspace name must not be empty and must contain alphanumeric or underscore characters only "+
			`(got "%s")`, d.Name)
	}
	if n := len(d.Name); n > maxKeyspaceName {
		return Result{}, cql.Invalidf(`Keyspace name must not be more than %d characters long (got %d characters for "%s")`,
			maxKeyspaceName, n, d.Name)
	}
	if lower := strings.ToLower(d.Name); isLocalSystem(lower) || IsVirtualSystem(lower) {
		return Result{}, cql.Invalidf("System keyspace '%s' is not user-modifiable", d.Name)
	}
	if err := p.allow(" replication durable_writes "); err != nil {
		return Result{}, err
	}
	if !p.has("replication") {
		return Result{}, cql.Invalidf("Missing mandatory option 'replication'")
	}
	given, err := p.mapOf("replication")
	if err != nil {
		return Result{}, err
	}
	if err := checkLocalStrategy(given); err != nil {
		return Result{}, err
	}
	if s.Keyspaces.At(d.Name) != nil {
		if d.If {
			return noOp()
		}
		return Result{}, cql.KeyspaceExists(d.Name)
	}
	c := &PutKeyspace{Name: d.Name, DurableWrites: true}
	if err := setDurable(p, c); err != nil {
		return Result{}, err
	}
	var warnings []string
	if c.Replication, warnings, err = replication(env, d.Name, given, nil); err != nil {
		return Result{}, err
	}
	return done(c, event("CREATED", "KEYSPACE", d.Name, ""), warnings...)
}

// AlterKeyspace executes ALTER KEYSPACE.
// Source: org.apache.cassandra.cql3.statements.schema.AlterKeyspaceStatement.
func AlterKeyspace(s *Snapshot, env *Env, d KeyspaceDef) (Result, error) {
	p, err := newProperties(d.With)
	if err != nil {
		return Result{}, err
	}
	if lower := strings.ToLower(d.Name); isLocalSystem(lower) || IsVirtualSystem(lower) {
		return Result{}, CheckModifiable(d.Name, "ALTER", "")
	}
	if err := p.allow(" replication durable_writes "); err != nil {
		return Result{}, err
	}
	old := s.Keyspaces.At(d.Name)
	if old == nil {
		return missing(d.If, "Keyspace '%s' doesn't exist", d.Name)
	}
	given, err := p.mapOf("replication")
	if err != nil {
		return Result{}, err
	}
	if err := checkLocalStrategy(given); err != nil {
		return Result{}, err
	}
	c := &PutKeyspace{Name: d.Name, DurableWrites: old.DurableWrites, Replication: old.Replication}
	if err := setDurable(p, c); err != nil {
		return Result{}, err
	}
	var warnings []string
	if len(given) > 0 {
		c.Replication, warnings, err = replication(env, d.Name, given, old.Replication)
	} else {
		warnings, err = checkReplication(env, d.Name, old.Replication)
	}
	if err != nil {
		return Result{}, err
	}
	if c.DurableWrites == old.DurableWrites && maps.Equal(c.Replication, old.Replication) {
		return noOp(warnings...)
	}
	return done(c, event("UPDATED", "KEYSPACE", d.Name, ""), warnings...)
}

// This function returns the result of a statement whose object does not exist: no change with IF EXISTS, and otherwise an error.
func missing(ifExists bool, format string, args ...any) (Result, error) {
	if ifExists {
		return noOp()
	}
	return Result{}, cql.Invalidf(format, args...)
}

func setDurable(p properties, c *PutKeyspace) error {
	v, err := p.bool("durable_writes")
	if v != nil {
		c.DurableWrites = *v
	}
	return err
}

// DropKeyspace executes DROP KEYSPACE.
// Source: org.apache.cassandra.cql3.statements.schema.DropKeyspaceStatement.
func DropKeyspace(s *Snapshot, d DropDef) (Result, error) {
	if err := CheckModifiable(d.Keyspace, "DROP", keyspaceResource(d.Keyspace)); err != nil {
		return Result{}, err
	}
	k := s.Keyspaces.At(d.Keyspace)
	if k == nil {
		return missing(d.IfExists, "Keyspace '%s' doesn't exist", d.Keyspace)
	}
	r := Result{Change: &RemoveKeyspace{k.Name}, Answer: event("DROPPED", "KEYSPACE", k.Name, ""), Dropped: k.Functions}
	for _, f := range slices.Backward(k.FunctionsInOrder()) {
		r.Events = append(r.Events, f.Event("DROPPED"))
	}
	r.Events = sliceutil.Append(r.Events, k.TableNames(), func(n string) Event { return event("DROPPED", "TABLE", k.Name, n) })
	r.Events = sliceutil.Append(r.Events, k.TypeNames(), func(n string) Event { return event("DROPPED", "TYPE", k.Name, n) })
	r.Events = append(r.Events, r.Answer)
	return r, nil
}
