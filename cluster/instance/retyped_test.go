package instance_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestRetypedStatements checks that each connection must prepare a statement again once its types have changed, also if another connection
// was first. After any other change of the schema, no connection has to.
func TestRetypedStatements(t *testing.T) {
	function := func(name, argument, result string) string {
		return fmt.Sprintf("CREATE OR REPLACE FUNCTION ks.%s(%s) CALLED ON NULL INPUT RETURNS %s LANGUAGE java AS 'return (%[3]s) 1;'", name, argument, result)
	}
	const aggregate = "CREATE AGGREGATE ks.total(int) SFUNC step STYPE int FINALFUNC score INITCOND 0"
	newResult := []string{"DROP AGGREGATE ks.total", "DROP FUNCTION ks.score", function("score", "v int", "float"), aggregate}
	newArgument := []string{"DROP AGGREGATE ks.total", "DROP FUNCTION ks.score", function("score", "v float", "int")}
	newField := []string{"ALTER TYPE ks.point ADD y int"}
	for _, c := range []struct {
		name, text       string
		changes          []string
		inBatch, retyped bool
	}{
		{name: "result of a function", text: "SELECT score(v) FROM ks.t", changes: newResult, retyped: true},
		{name: "result of an aggregate", text: "SELECT total(v) FROM ks.t", changes: newResult, retyped: true},
		{name: "marker", text: "UPDATE ks.t SET v = score(?) WHERE k = 1", changes: newArgument, retyped: true},
		{name: "marker in a batch", text: "UPDATE ks.t SET v = score(?) WHERE k = 1", changes: newArgument, inBatch: true, retyped: true},
		{name: "field of a column", text: "SELECT p FROM ks.t", changes: newField, retyped: true},
		{name: "field in a batch of two tables", changes: newField, retyped: true,
			text: "BEGIN BATCH UPDATE ks.t SET p = ? WHERE k = 1; INSERT INTO ks.u (k) VALUES (1); APPLY BATCH"},
		{name: "added column", text: "SELECT * FROM ks.t", changes: []string{"ALTER TABLE ks.t ADD a text"}, retyped: true},
		{name: "table created anew", text: "SELECT k FROM ks.u", changes: []string{"DROP TABLE ks.u", "CREATE TABLE ks.u (k float PRIMARY KEY)"}, retyped: true},
		{name: "same function", text: "SELECT score(v) FROM ks.t", changes: []string{function("score", "v int", "int")}},
		{name: "unused column", text: "SELECT v FROM ks.t", changes: []string{"ALTER TABLE ks.t ADD a text"}},
		{name: "mask", text: "SELECT v FROM ks.t", changes: []string{"ALTER TABLE ks.t ALTER v MASKED WITH mask_default()"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				s := startSite(t, 1, "user_defined_functions_enabled: true\ndynamic_data_masking_enabled: true")
				admin := s.Login("")
				s.Run(admin, createKeyspace, "CREATE TYPE ks.point (x int)", "CREATE TABLE ks.t (k int PRIMARY KEY, v int, p frozen<point>)",
					"CREATE TABLE ks.u (k int PRIMARY KEY)", function("score", "v int", "int"), function("step", "s int, v int", "int"), aggregate)
				var users []*statementUser
				for _, v := range []cql.Version{cql.V4, cql.V3, cql.V4, cql.V5} {
					conn, err := s.Dial(0, client.Options{Version: v})
					check(t, err)
					users = append(users, &statementUser{Conn: conn, inBatch: c.inBatch})
					users[len(users)-1].prepare(t, c.text)
				}
				s.Run(admin, c.changes...)
				for i, u := range users {
					res, err := u.execute()
					e, _ := errors.AsType[*cql.Error](err)
					unprepared := e != nil && e.Code == cql.CodeUnprepared
					if unprepared != c.retyped && (c.retyped || i > 0) { // any change of its table makes the node forget a statement once
						t.Fatalf("client %d gets: %v", i, err)
					}
					if unprepared {
						u.prepare(t, c.text)
						res, err = u.execute()
					}
					check(t, err)
					if wanted := c.retyped && u.known.Result != nil && u.Version() < cql.V5; (res.Metadata != nil) != wanted {
						t.Errorf("client %d gets the columns %v", i, res.Columns)
					}
				}
			})
		})
	}
}

// statementUser is a connection that uses one prepared statement as a driver does.
type statementUser struct {
	*client.Conn
	inBatch bool
	known   wire.Prepared
}

func (u *statementUser) prepare(t *testing.T, text string) {
	t.Helper()
	res, err := u.Do(wire.OpPrepare, (&wire.Prepare{Text: []byte(text)}).Append(nil, u.Version()))
	check(t, err)
	u.known = res.Statement
	u.known.ID = append([]byte(nil), res.Prepared...)
}

// execute binds null to each marker, and asks for rows without their description.
func (u *statementUser) execute() (client.Result, error) {
	values := make([]wire.Value, len(u.known.Variables.Columns))
	if u.inBatch {
		b := wire.Batch{Items: []wire.BatchItem{{Prepared: true, ID: u.known.ID, Values: values}}, QueryParams: wire.QueryParams{Consistency: cql.One}}
		return u.Do(wire.OpBatch, b.Append(nil, u.Version()))
	}
	e := wire.Execute{
		ID: u.known.ID, ResultMetadataID: u.known.ResultMetadataID[:],
		QueryParams: wire.QueryParams{Consistency: cql.One, Flags: wire.FlagSkipMetadata, Values: values},
	}
	return u.Do(wire.OpExecute, e.Append(nil, u.Version()))
}

// TestResultsAfterRestart lets a client keep a prepared statement over a change of its table and a restart. Before protocol v5, it must get
// the new columns with its rows.
func TestResultsAfterRestart(t *testing.T) {
	addColumn := []string{"ALTER TABLE ks.t ADD a int"}
	for _, c := range []struct {
		name, text string
		changes    []string
		// preparesAgain stands for a driver that prepares the statement on its new connection, and keeps the old columns.
		preparesAgain, described bool
	}{
		{name: "added column", text: "SELECT * FROM ks.t", changes: addColumn, described: true},
		{name: "added column, prepared again", text: "SELECT * FROM ks.t", changes: addColumn, preparesAgain: true, described: true},
		{name: "table created anew", text: "SELECT v FROM ks.t", described: true,
			changes: []string{"DROP TABLE ks.t", "CREATE TABLE ks.t (k int PRIMARY KEY, v float)"}},
		{name: "named column", text: "SELECT v FROM ks.t", changes: addColumn, preparesAgain: true},
		{name: "JSON", text: "SELECT JSON * FROM ks.t", changes: addColumn, preparesAgain: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				s := startSite(t, 1, "")
				s.Run(s.Login(""), createKeyspace, createTable)
				old := &statementUser{Conn: s.Login("")}
				old.prepare(t, c.text)
				s.Run(old.Conn, c.changes...)
				s.killAndStart()
				other := &statementUser{Conn: s.Login("")}
				other.prepare(t, c.text)
				old.Conn = s.Login("")
				if c.preparesAgain {
					old.Conn = other.Conn
				}
				res, err := old.execute()
				check(t, err)
				if (res.Metadata != nil) != c.described {
					t.Errorf("the client gets the columns %v", res.Columns)
				}
			})
		})
	}
}
