package schema_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
)

func withMode(mode string) string { return " with transactional_mode = '" + mode + "'" }

// TestModeChanges follows a table through ALTERs and their ends. Each state must survive its encoding.
func TestModeChanges(t *testing.T) {
	const off, mixed, full = schema.TransactionsOff, schema.MixedReads, schema.FullTransactions
	n, _ := build(t, schema.NewSnapshot(), sample[0], "create table k.t (k int primary key)")
	plain, id := n.Version, n.Table("k", "t").ID
	for i, step := range []struct {
		finish bool
		mode   schema.TransactionalMode
		want   schema.Transactions
	}{
		{false, full, schema.Transactions{Mode: full, Changing: true}},
		{false, off, schema.Transactions{Changing: true}},
		{true, full, schema.Transactions{Changing: true}},
		{false, mixed, schema.Transactions{Mode: mixed, Changing: true}},
		{true, mixed, schema.Transactions{Mode: mixed}},
		{true, mixed, schema.Transactions{Mode: mixed}},
		{false, full, schema.Transactions{Mode: full}},
		{false, off, schema.Transactions{Changing: true, From: full}},
		{false, mixed, schema.Transactions{Mode: mixed, Changing: true, From: full}},
		{false, off, schema.Transactions{Changing: true, From: full}},
		{true, off, schema.Transactions{}},
	} {
		r, err := schema.FinishModeChange(n, id, step.mode)
		if !step.finish {
			r, err, _ = newScript("alter table k.t"+withMode(step.mode.String())).run(n, &schema.Env{}, "")
		}
		if err != nil || r.NoOp != (n.ByID.At(id).Options.Transactions == step.want) {
			t.Fatalf("step %d: %v, no change: %t", i, err, r.NoOp)
		}
		if r.NoOp {
			continue
		}
		c, err := schema.DecodeChange(schema.AppendChange(nil, r.Change))
		if err == nil {
			n, err = schema.Apply(n, c)
		}
		if err != nil {
			t.Fatalf("step %d: %v", i, err)
		}
		table := n.ByID.At(id)
		if got := table.Options.Transactions; got != step.want || (schema.FormatOf(c) == 8) != table.Transactional() || (n.Version != plain) != table.Transactional() {
			t.Errorf("step %d: %+v in format %d", i, got, schema.FormatOf(c))
		}
		if text := schema.SnapshotCQL(nil, table); strings.Contains(text, "transactional_mode = '"+step.want.Mode.String()) != (step.want.Mode != off) {
			t.Errorf("step %d: %s", i, text)
		}
	}
}

// TestModeOfCopy checks that a copy, which has no rows, takes transactions at once.
func TestModeOfCopy(t *testing.T) {
	n, _ := build(t, schema.NewSnapshot(), sample[0], "create table k.t (k int primary key)", "alter table k.t"+withMode("full"))
	env := &schema.Env{NewID: func() schema.UUID { return schema.UUID{9} }}
	r, err := schema.CopyTable(n, env, schema.CopyDef{Keyspace: "k", Name: "u", FromKeyspace: "k", From: "t"})
	if err != nil || !r.Change.(*schema.PutTable).Table.TakesTransactions() {
		t.Errorf("%+v, %v", r.Change, err)
	}
}

func TestDamagedMode(t *testing.T) {
	_, changes := build(t, schema.NewSnapshot(), sample[0], "create table k.t (k int primary key)"+withMode("full"))
	good := schema.AppendChange(nil, changes[1])
	if !bytes.Equal(good[2:5], []byte{2, 0, 0}) {
		t.Fatalf("% x", good)
	}
	for _, bad := range [][]byte{{3, 0, 0}, {2, 1, 3}, {2, 0, 1}, {0, 0, 0}, {2, 0, 0, good[1], 2, 0, 0}} {
		if _, err := schema.DecodeChange(slices.Concat(good[:2], bad, good[5:])); err == nil {
			t.Errorf("% x is taken", bad)
		}
	}
}
