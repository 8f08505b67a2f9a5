package cqlsh

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql/client/display"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/backoff"
)

// trace is a row of system_traces.sessions.
type trace struct {
	id                           string
	request, coordinator, client []byte
	started                      time.Time
	// duration is nil until the request is complete.
	duration []byte
}

// printTraces prints the trace of each page of a statement.
func (sh *shell) printTraces(ctx context.Context, ids [][]byte) error {
	for _, id := range ids {
		t, err := sh.awaitTrace(ctx, id, sh.traceWait)
		if err == nil && t.duration == nil {
			late := fmt.Sprintf("Statement trace did not complete within %d seconds; trace data may be incomplete.", int(sh.traceWait.Seconds()))
			fmt.Fprintln(sh.out.results(), sh.resultFormat().Paint(display.Red, late))
		}
		if err == nil {
			err = sh.printTrace(ctx, t)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (sh *shell) showSession(ctx context.Context, id []byte) error {
	t, err := sh.awaitTrace(ctx, id, 2*time.Second)
	if err != nil {
		return err
	}
	if t.duration == nil {
		return fmt.Errorf("Session %s wasn't found.", t.id)
	}
	return sh.printTrace(ctx, t)
}

// awaitTrace polls, because servers write traces after they have answered.
func (sh *shell) awaitTrace(ctx context.Context, id []byte, patience time.Duration) (trace, error) {
	t := trace{id: string(types.AppendUUIDText(nil, id))}
	pause := backoff.Pause{First: 3 * time.Millisecond, Most: 200 * time.Millisecond}
	for began := time.Now(); ; {
		rows, err := sh.session.Lookup(ctx, "SELECT request, coordinator, client, started_at, duration FROM system_traces.sessions WHERE session_id = "+t.id)
		if err != nil {
			return t, fmt.Errorf("Unable to fetch query trace: %w", sh.session.Explain(err))
		}
		if len(rows) > 0 && len(rows[0][3]) == 8 {
			row := rows[0]
			t.request, t.coordinator, t.client, t.started = row[0], row[1], row[2], time.UnixMilli(types.Int64(row[3]))
			if len(row[4]) == 4 {
				t.duration = row[4]
			}
		}
		if t.duration != nil || time.Since(began) >= patience || backoff.Sleep(ctx, pause.Next()) != nil {
			return t, nil //nolint:nilerr // an interrupt shows the trace as far as it has come
		}
	}
}

func (sh *shell) printTrace(ctx context.Context, t trace) error {
	events, err := sh.session.Lookup(ctx, "SELECT event_id, activity, thread, source, source_elapsed FROM system_traces.events WHERE session_id = "+t.id)
	if err != nil {
		return fmt.Errorf("Unable to fetch query trace: %w", sh.session.Explain(err))
	}
	if len(events) == 0 {
		return fmt.Errorf("No rows for session %s found.", t.id)
	}
	format, plain := sh.resultFormat(), display.Default()
	var table display.Table
	for _, name := range []string{"activity", "timestamp", "source", "source_elapsed", "client"} {
		table.Names = append(table.Names, format.TextCell(display.Magenta, name))
	}
	text := func(s string) display.Cell { return format.TextCell(display.Yellow, s) }
	add := func(activity string, at time.Time, source, elapsed []byte) {
		table.Rows = append(table.Rows, []display.Cell{
			text(activity), text(strings.TrimSuffix(at.Format("2006-01-02 15:04:05.000000"), ".000000")), text(string(plain.Append(nil, types.TInet, source))),
			format.Cell(types.TInt, elapsed), text(string(plain.Append(nil, types.TInet, t.client))),
		})
	}
	add(string(t.request), t.started, t.coordinator, types.AppendInt32(nil, 0))
	for _, e := range events {
		if len(e[0]) == 16 {
			add(fmt.Sprintf("%s [%s]", e[1], e[2]), time.UnixMicro(types.TimeuuidTicks(e[0])/10), e[3], e[4])
		}
	}
	if t.duration != nil {
		add("Request complete", t.started.Add(time.Duration(types.Int32(t.duration))*time.Microsecond), t.coordinator, t.duration)
	}
	w := sh.out.results()
	fmt.Fprintf(w, "\n%s%s\n\n", format.Paint(display.Magenta, "Tracing session: "), t.id)
	if table.Write(w, true); sh.prompts {
		fmt.Fprintln(w)
	}
	fmt.Fprintln(w)
	return nil
}
