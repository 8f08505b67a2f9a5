package firststart

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

const createKeyspace = "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}"

// TestWrongStatement checks that neither a retry nor a restart passes over a statement that is wrong.
func TestWrongStatement(t *testing.T) {
	for wrong, patience := range map[string]time.Duration{
		"CREATE TABLE k.t (other int PRIMARY KEY)":        0,
		"CREATE TABLE k.u (k nothing PRIMARY KEY)":        0,
		"ALTER TABLE k.missing ADD v int":                 0,
		"CONSISTENCY ALL; INSERT INTO k.t (k) VALUES (1)": joinPatience,
	} {
		harness.Bubble(t, func(t *testing.T) {
			c := newCompose(t, 1)
			c.write("1.cql", createKeyspace, "CREATE TABLE k.t (k int PRIMARY KEY)", wrong)
			for range 2 {
				begun, err := time.Now(), c.boxes[0].start()
				if took := time.Since(begun); err == nil || !strings.Contains(err.Error(), "1.cql:3: ") || took > patience+3*time.Second {
					t.Errorf("%s ends after %v with: %v", wrong, took, err)
				}
			}
		})
	}
}

// TestFilesTakenAway checks that nobody waits for init files that the founder no longer has.
func TestFilesTakenAway(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := newCompose(t, 2)
		c.write("1.cql", "THIS IS NO CQL")
		if c.boxes[0].start() == nil {
			t.Fatal("the founder starts")
		}
		c.initDir = ""
		for _, b := range c.boxes {
			if err := b.start(); err != nil {
				t.Error(err)
			}
		}
	})
}

// TestAbsentReplica writes a row while a replica is down and gets no hint. That replica must have the row when it is ready.
func TestAbsentReplica(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := newCompose(t, 2)
		c.noHints = true
		founder, other, ended := c.boxes[0], c.boxes[1], make(chan error)
		c.write("1.cql", createKeyspace, "CREATE TABLE k.t (k int PRIMARY KEY)", "CONSISTENCY TWO", "SELECT * FROM k.t")
		c.write("2.cql", "THIS IS NO CQL")
		go func() { ended <- founder.start() }()
		other.runUntil(interruption{kills: true, after: 20 * time.Second})
		if err := <-ended; !hasCode(err, cql.CodeSyntax) {
			t.Fatal(err)
		}

		c.write("2.cql", "INSERT INTO k.t (k) VALUES (1)")
		go func() { ended <- founder.start() }()
		time.Sleep(20 * time.Second)
		if err := errors.Join(other.start(), <-ended); err != nil {
			t.Fatal(err)
		}
		conn, err := client.Dial(harness.Context(t), other.host+":9042", client.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if res, err := conn.Query("SELECT * FROM k.t WHERE k = 1"); err != nil || len(res.Rows) != 1 {
			t.Errorf("the replica has %d rows: %v", len(res.Rows), err)
		}
	})
}

// TestPowerCuts cuts the power of a node after ever more changes of its files, until the cut comes too late for its first start.
func TestPowerCuts(t *testing.T) {
	step := int64(harness.ByTier(23, 7, 1))
	for changes, early := step, true; early; changes += step {
		harness.Bubble(t, func(t *testing.T) {
			c := newCompose(t, 1)
			c.drawFiles(harness.Rand(1))
			b := c.boxes[0]
			early = b.runUntil(interruption{kills: true, cutsPower: true, changes: changes, after: time.Minute})
			if err := errors.Join(b.start(), b.check()); err != nil {
				t.Fatalf("after a power cut at change %d: %v", changes, err)
			}
		})
	}
}
