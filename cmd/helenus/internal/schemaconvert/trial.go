package schemaconvert

import (
	"cmp"
	"crypto/rand"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/client/script"
	"github.com/helenusdb/helenus/cql/portable"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
)

// trial runs statements on a schema in memory, with all optional features turned on.
type trial struct {
	schema *schema.Snapshot
	// keyspace is the keyspace of the last USE, or "".
	keyspace string
}

func newTrial() *trial { return &trial{schema: schema.NewSnapshot()} }

// isInternal reports whether an object belongs to the other server itself.
func (t *trial) isInternal(o object) bool {
	index, ofIndex := strings.CutSuffix(o.name, portable.IndexViewSuffix)
	ofIndex = ofIndex && o.kind == "view" && t.schema.Keyspaces.At(o.keyspace) != nil && t.schema.IndexTable(o.keyspace, index) != nil
	return ofIndex || schema.IsSystem(o.keyspace) || portable.IsInternal(o.keyspace) || strings.HasSuffix(o.name, portable.ChangeLogSuffix)
}

// run returns the error that a node would answer a statement with. A statement that does not change the schema is only parsed.
func (t *trial) run(text string, o object) error {
	parsed, err := parser.Parse(text)
	if o.kind == "use" {
		t.keyspace = o.keyspace
	}
	if err != nil || o.kind == "" || o.kind == "use" {
		return err
	}
	// The output of DESCRIBE TABLE does not create the table's keyspace.
	keyspace := cmp.Or(o.keyspace, "unnamed")
	if t.schema.Keyspaces.At(keyspace) == nil && (o.kind != "keyspace" || !script.Tokens(text)[0].Is("CREATE")) {
		replication, _ := portable.Replication(map[string]string{"class": "SimpleStrategy", "replication_factor": "1"})
		if err := t.apply(&schema.PutKeyspace{Name: keyspace, DurableWrites: true, Replication: replication}); err != nil {
			return err
		}
	}
	plan, err := planner.Prepare(t.schema, keyspace, parsed.Statement, parsed.Markers, planner.PrepareEnv{Partitioner: token.Murmur3{}, UserFunctions: true})
	if err != nil {
		return err
	}
	body, ok := plan.Body.(*planner.SchemaPlan)
	if !ok {
		return nil
	}
	res, err := body.Change(t.schema, environment(text))
	if err != nil || res.NoOp {
		return err
	}
	return t.apply(res.Change)
}

func (t *trial) apply(c schema.Change) error {
	next, err := schema.Apply(t.schema, c)
	if err == nil {
		t.schema = next
	}
	return err
}

// environment returns a cluster that has each data center which the statement may name.
func environment(statement string) *schema.Env {
	env := &schema.Env{Views: true, DataCenters: map[string]int{"datacenter1": 1}, Now: time.Now().UnixMicro(), NewID: func() (id schema.UUID) {
		_, _ = rand.Read(id[:]) // never fails
		return id
	}}
	env.SASI, env.Masking = true, true
	for _, t := range script.Tokens(statement) {
		if name := t.Value(); t.Kind == script.String && name != "class" && name != "replication_factor" {
			env.DataCenters[name] = 1
		}
	}
	return env
}
