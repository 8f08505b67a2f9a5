package access

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
)

// This type executes the node's internal CQL statements, which read and write system_auth. Values are always passed as bound values, never
// in the text.
type own struct {
	w        exec.Writer
	modifier *exec.Modifier
	env      planner.Env

	readLevel, writeLevel cql.Consistency
	// changed is Options.Changed.
	changed func()

	mu    sync.Mutex // guards plans
	plans map[string]*ownPlan
}

type ownPlan struct {
	plan     *planner.Plan
	literals []string
}

// unset is a special value that callers pass to leave a column unchanged.
var unset = []byte("unset")

// ask executes a statement and returns its rows, if any.
func (o *own) ask(ctx context.Context, text string, values ...[]byte) ([][][]byte, error) {
	p, err := o.prepare(text)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	env, opts := o.env, exec.Options{Now: now.UnixMicro()}
	env.Literals, env.Now, env.NowMillis = p.literals, now.Unix(), now.UnixMilli()
	opts.Timestamp, opts.HasTimestamp = o.w.Timestamp(opts.Now), true
	env.DeletedAt = opts.Timestamp / 1e6
	for _, v := range values {
		env.Values = append(env.Values, planner.Value{Bytes: v, Unset: len(v) > 0 && &v[0] == &unset[0]})
	}
	if m, ok := p.plan.Body.(*planner.ModificationPlan); ok {
		if opts.Timestamp, err = o.above(ctx, m, &env, opts.Timestamp); err != nil {
			return nil, err
		}
		if o.changed != nil {
			defer o.changed()
		}
		return nil, anywhere(o.writeLevel, func(cl cql.Consistency) error {
			opts.Consistency = cl
			_, err := o.modifier.Modify(ctx, m, &env, &opts, nil)
			return err
		})
	}
	var rows collector
	read := func(cl cql.Consistency) error {
		opts.Consistency, rows = cl, nil
		_, err := exec.Select(ctx, o.w, p.plan, &env, &opts, &rows)
		return err
	}
	if err = anywhere(o.readLevel, read); isUnavailable(err) && o.writesReachBoth() && read(cql.One) == nil {
		return rows, nil
	}
	return rows, err
}

// above raises the timestamp of a write above all those in its partition. A role that was written while a clock was ahead could otherwise
// be neither dropped nor changed.
func (o *own) above(ctx context.Context, m *planner.ModificationPlan, env *planner.Env, timestamp int64) (int64, error) {
	reader, ok := o.w.(exec.TimestampReader)
	if !ok || m.Timestamp != nil {
		return timestamp, nil
	}
	key, _, err := m.Key[0].Eval(env)
	if err != nil || len(key) == 0 { // the write refuses an empty key
		return timestamp, err
	}
	err = anywhere(o.readLevel, func(cl cql.Consistency) error {
		newest, err := reader.NewestTimestamp(ctx, m.Table, key, cl)
		if err == nil && newest == math.MaxInt64 {
			return cql.Invalidf("The change would have no effect, because system_auth.%s has a write with the highest timestamp", m.Table.Name)
		}
		timestamp = max(timestamp, newest+1)
		return err
	})
	return timestamp, err
}

// writesReachBoth reports whether system_auth has two replicas, and each write needs both. One replica then answers as a quorum would, so a
// cluster of two nodes keeps its logins while one is down.
func (o *own) writesReachBoth() bool {
	r := o.w.Schema().Keyspaces.At("system_auth").Replication
	quorums := o.writeLevel == cql.EachQuorum || o.writeLevel == cql.Quorum || o.writeLevel == cql.All
	return quorums && strings.HasSuffix(r["class"], "SimpleStrategy") && r["replication_factor"] == "2"
}

// This function calls the callback "run" with the consistency level cl. If cl is a local level and this data center has too few replicas,
// it tries again with ONE or QUORUM across all data centers.
//
// The second try is needed because the default replication of system_auth ignores data centers. So a data center may have no replicas
// until the operator has changed the replication and the data have moved. The second try is safe, because a quorum of all replicas
// overlaps every write at EACH_QUORUM.
func anywhere(cl cql.Consistency, run func(cql.Consistency) error) error {
	err := run(cl)
	if !cl.IsLocal() || !isUnavailable(err) {
		return err
	}
	wider := cql.Quorum
	if cl == cql.LocalOne {
		wider = cql.One
	}
	if again := run(wider); !isUnavailable(again) {
		return again
	}
	return err
}

func isUnavailable(err error) bool {
	e, ok := errors.AsType[*cql.Error](err)
	return ok && e.Code == cql.CodeUnavailable
}

// prepare returns the cached plan for a statement's text. After a schema change it plans the statement again.
func (o *own) prepare(text string) (*ownPlan, error) {
	snap := o.w.Schema()
	o.mu.Lock()
	defer o.mu.Unlock()
	if p := o.plans[text]; p != nil && p.plan.SchemaEpoch == snap.Epoch {
		return p, nil
	}
	parsed, err := parser.Parse(text)
	if err != nil {
		return nil, err
	}
	plan, err := planner.Prepare(snap, "", parsed.Statement, parsed.Markers, planner.PrepareEnv{Partitioner: o.env.Partitioner})
	if err != nil {
		return nil, err
	}
	p := &ownPlan{plan: plan}
	p.literals = sliceutil.Append(p.literals, parsed.Literals, func(l parser.Literal) string { return l.Text })
	o.plans[text] = p
	return p, nil
}

// collector stores rows. It implements exec.Sink.
type collector [][][]byte

// Begin implements exec.Sink.
func (*collector) Begin([]planner.Spec) error { return nil }

// Row implements exec.Sink.
func (c *collector) Row(cells [][]byte) error {
	row := make([][]byte, len(cells))
	for i, v := range cells {
		row[i] = slices.Clone(v)
	}
	*c = append(*c, row)
	return nil
}
