package session

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/planner/impact"
)

// namedEffects is the most statements that the answer to a schema change names.
const namedEffects = 5

// Checker returns a checker for the statements that clients have run lately. It waits so long for the answers of other nodes.
func (h *Handler) Checker(ctx context.Context, v statements.Viewer, patience time.Duration) *impact.Checker {
	return impact.NewChecker(h.env, v, func(keyspace string) impact.Known {
		if h.o.Known == nil {
			return impact.Known{}
		}
		return h.o.Known(ctx, keyspace, patience)
	})
}

// schemaChange executes DDL. Schema events are sent before the answer.
func (k *call) schemaChange(ctx context.Context, p *planner.SchemaPlan) error {
	if p.Explained != nil {
		return k.result(k.explainChange(ctx, p.Explained))
	}
	// If the role cannot be read, the warnings only count the statements of other roles, and the change goes on.
	viewer, _ := k.h.o.Access.Viewer(ctx, k.c.user)
	// A node that hangs must not hold up the change for long.
	change, checker := p.Guarded(k.env.Guard), k.h.Checker(ctx, viewer, time.Second/4)
	res, err := k.h.o.Backend.ApplySchema(ctx, func(snap *schema.Snapshot, env *schema.Env) (schema.Result, error) {
		res, err := change(snap, env)
		if err == nil && !res.NoOp && k.h.env.Masking != planner.MaskingOff {
			err = k.h.o.Access.CheckMaskedChange(ctx, k.c.user, snap, res.Change)
		}
		if err == nil {
			res.Warnings = slices.Concat(res.Warnings, schema.IdleWarnings(snap, res.Change), breakWarnings(checker.Effects(snap, &res)))
		}
		return res, err
	})
	k.sendViolations()
	if err == nil {
		err = k.h.o.Access.SchemaChanged(ctx, k.c.c.User(), &res)
	}
	for _, w := range res.Warnings {
		k.r.AddWarning(w)
	}
	switch {
	case err != nil:
		return err
	case res.NoOp:
		k.void()
		return nil
	}
	a := res.Answer
	if k.c.user != "" { // each node records what has changed, but only this one knows the role
		name := strings.TrimSuffix(a.Keyspace+"."+a.Name, ".")
		k.noteChange(name, k.st.verb()+" on "+name)
	}
	e := wire.Event{Type: wire.SchemaChange, Change: a.Change, Target: a.Target, Keyspace: a.Keyspace, Name: a.Name, ArgTypes: a.Args}
	k.reply(wire.AppendSchemaChange(k.r.Begin(), k.r.Version, &e))
	return nil
}

// breakWarnings returns the warnings about the statements that a change makes fail.
func breakWarnings(effects []impact.Effect) (warnings []string) {
	unnamed := 0
	for _, e := range effects {
		switch {
		case e.Verdict != impact.Fails:
		case e.Statement == "" || len(warnings) == namedEffects:
			unnamed++
		default:
			warnings = append(warnings, fmt.Sprintf("This change breaks a statement that clients have run lately: %s (%s)", e.Statement, e.Reason))
		}
	}
	if unnamed > 0 {
		warnings = append(warnings, fmt.Sprintf("This change breaks statements that clients have run lately, and that are not named here: %d", unnamed))
	}
	return warnings
}

// explainChange lists the statements that a schema change would make worse, and changes nothing.
func (k *call) explainChange(ctx context.Context, p *planner.SchemaPlan) (out exec.Result, err error) {
	viewer, err := k.h.o.Access.Viewer(ctx, k.c.user)
	if err != nil {
		return out, err
	}
	var effects []impact.Effect
	change, checker := p.Guarded(k.env.Guard), k.h.Checker(ctx, viewer, k.h.timeouts().Read)
	_, err = k.h.o.Backend.ApplySchema(ctx, func(snap *schema.Snapshot, env *schema.Env) (schema.Result, error) {
		res, err := change(snap, env)
		if err == nil {
			effects = checker.Effects(snap, &res)
		}
		return schema.Result{NoOp: true}, err
	})
	if err == nil {
		err = k.out.Begin(k.running.Result)
	}
	for i := 0; i < len(effects) && err == nil; i++ {
		e := effects[i]
		err = k.out.Row([][]byte{[]byte(cmp.Or(e.Statement, "(a statement of another role)")), []byte(e.Verdict), []byte(e.Reason)})
	}
	if caveat := checker.Caveat(); caveat != "" {
		out.Warnings = []string{caveat}
	}
	return out, err
}

// runAccess executes a statement about roles or permissions.
func (k *call) runAccess(ctx context.Context, p *planner.AccessPlan) error {
	res, err := k.h.o.Access.Run(ctx, k.c.c.User(), p, &k.out)
	if err != nil {
		return k.result(res, err)
	}
	switch st := p.Statement.(type) {
	case *ast.Role: // its text may hold a password
		if k.noteChange(st.Name, k.st.verb()+" "+st.Name); st.Verb == ast.Drop && k.h.o.RoleDropped != nil {
			k.h.o.RoleDropped(ctx, st.Name)
		}
	case *ast.Grant:
		k.noteChange(st.Role, st.String())
	case *ast.Member:
		k.noteChange(st.Member, st.String())
	case *ast.Level, *ast.Identity:
		k.noteChange("roles", k.st.verb())
	}
	return k.result(res, nil)
}

// noteChange records in the history what the client's role has changed.
func (k *call) noteChange(subject, text string) {
	if log := k.h.o.Log; log != nil {
		event.Event{Kind: event.Schema, Subject: subject, Role: k.c.user, Text: text}.Note(log)
	}
}
