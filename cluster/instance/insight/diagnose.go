package insight

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"runtime"
	"runtime/pprof"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/admin/history"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/internal/redact"
)

// diagnosis collects files.
type diagnosis struct{ admin.Diagnosis }

func (d *diagnosis) add(name string, content []byte, err error) {
	if err != nil {
		d.Missing = append(d.Missing, name+": "+redact.WithoutValues(err.Error()))
		return
	}
	if d.Files == nil {
		d.Files = map[string][]byte{}
	}
	d.Files[name] = content
}

func (d *diagnosis) addJSON(name string, v any, err error) {
	var b bytes.Buffer
	if out := json.NewEncoder(&b); err == nil {
		out.SetEscapeHTML(false)
		out.SetIndent("", " ")
		err = out.Encode(v)
	}
	d.add(name, b.Bytes(), err)
}

// diagnose collects the files of helenus diagnose. A profile of 0 seconds is left out.
func (s *Service) diagnose(ctx context.Context, a admin.Profile) (admin.Diagnosis, error) {
	var d diagnosis
	if a.Seconds < 0 || a.Seconds > 60 {
		return d.Diagnosis, operations.Argument("a profile takes between 0 and 60 seconds")
	}
	collect := func(q question, what string) {
		for _, t := range ask[admin.Diagnosis](ctx, s, q, answerTime+time.Duration(a.Seconds)*time.Second) {
			folder := fmt.Sprintf("nodes/%s-%.8s/", strings.ReplaceAll(t.Address, ":", "_"), t.HostID)
			if t.answer == nil {
				d.Missing = append(d.Missing, fmt.Sprintf("%s of node %s: %s", what, t.Address, t.Silence))
				continue
			}
			for name, content := range t.answer.Files {
				d.add(folder+name, content, nil)
			}
			for _, line := range t.answer.Missing {
				d.Missing = append(d.Missing, folder+line)
			}
		}
	}
	// The profile is a question of its own, because a sick node gets too little time for it.
	if collect(question{Files: true}, "the files"); a.Seconds > 0 {
		collect(question{Profile: &a}, "the processor profile")
	}
	node := s.o.Node
	d.addJSON("vitals.json", node.Inspector.Vitals(ctx), nil)
	d.addJSON("checkup.json", withoutFindingValues(node.Inspector.Checkup(ctx)), nil)
	status, err := node.Reporter.Status("")
	d.addJSON("status.json", status, err)
	top, err := s.TopQueries(ctx, admin.QuerySelection{}, statements.Viewer{All: true})
	d.addJSON("statements.json", top, err)
	d.addSchema(node.Schema())
	return d.Diagnosis, ctx.Err()
}

func (d *diagnosis) addSchema(snap *schema.Snapshot) {
	var cql bytes.Buffer
	all, err := schema.DescribeAll(snap)
	for _, x := range all {
		cql.WriteString(x.Create() + "\n\n")
	}
	d.add("schema.cql", cql.Bytes(), err)
}

func (d *diagnosis) addVersion(version string) {
	d.addJSON("version.json", map[string]any{
		"helenus": version, "go": runtime.Version(), "os": runtime.GOOS, "arch": runtime.GOARCH, "processors": runtime.GOMAXPROCS(0),
	}, nil)
}

// addHistory adds a fine and a coarse part of the history. The callback returns nil if there is no history.
func (d *diagnosis) addHistory(now time.Time, read func(history.Query) (*history.Report, error)) {
	for name, back := range map[string]int64{"history-6h.json": 6 * 3600_000, "history-14d.json": history.Kept} {
		q := history.Query{From: now.UnixMilli() - back, To: math.MaxInt64, Statements: 100, Viewer: statements.Viewer{All: true}}
		q.Fit(now, 4050)
		report, err := read(q)
		if report == nil && err == nil {
			err = operations.Failed("%s", admin.NoHistory)
		}
		d.addJSON(name, map[string]any{"from": q.From, "to": q.To, "step": q.Step, "report": report}, err)
	}
}

// withoutFindingValues removes the findings that may name the key of a row, and what looks like a value from the others. It also removes why
// a node would not start, because earlier versions do not mark the output of a key command in that text. The node's log has the reason.
func withoutFindingValues(c operations.Checkup) operations.Checkup {
	for _, check := range c.Checks {
		for i, f := range check.Findings {
			if check.Findings[i].Problem = redact.WithoutValues(f.Problem); check.Name == "feeds" || check.Name == "writes" || check.Name == "start" {
				check.Findings[i] = operations.Finding{Verdict: f.Verdict, Problem: redact.Hidden}
			}
		}
	}
	return c
}

func (s *Service) ownFiles(ctx context.Context) admin.Diagnosis {
	var d diagnosis
	d.addVersion(s.o.Version)
	d.addJSON("settings.json", s.settings(), nil)
	d.add("log.txt", s.lines.text(), nil)
	// These profiles hold only call stacks and counts, and no contents of memory.
	for _, name := range []string{"heap", "goroutine"} {
		var b bytes.Buffer
		err := pprof.Lookup(name).WriteTo(&b, 0)
		d.add(name+".pprof", b.Bytes(), err)
	}
	d.addHistory(s.o.Now(), func(q history.Query) (*history.Report, error) { return s.ownHistory(ctx, q) })
	return d.Diagnosis
}

func ownProfile(ctx context.Context, a admin.Profile) admin.Diagnosis {
	var d diagnosis
	p, err := admin.TakeProfile(ctx, a)
	d.add("cpu.pprof", p.CPU, err)
	return d.Diagnosis
}
