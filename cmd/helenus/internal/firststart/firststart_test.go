package firststart

import (
	"strings"
	"testing"
	"time"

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
