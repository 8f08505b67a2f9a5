package fql

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/audit"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
)

// Options say where and what to replay.
type Options struct {
	// Open opens the files of the logs.
	Open audit.Opener
	// Targets are of the form [user:password@]host[:port].
	Targets []string
	TLS     *tls.Config
	// Results is a folder that gets a file for each target; "" keeps no results.
	Results string
	// Keyspace limits the replay to one keyspace: requests that were sent while another keyspace was in use are skipped. The value "" sets
	// no limit.
	Keyspace string
	// DDL says that schema changes and TRUNCATE are replayed too.
	DDL bool
}

// This method reports whether a log entry is left out of the replay. Requests for later pages are skipped, because a paging state is valid
// only on the cluster that issued it. Instead, the replay of the first page fetches all pages. Statements about roles are skipped, because
// the log omits their passwords.
func (o *Options) skips(e *audit.Entry) bool {
	wanted := e.Category == audit.Query || e.Category == audit.DML || e.Category == audit.Transaction || e.Category == audit.DDL && o.DDL
	return !wanted || e.Params().PagingState != nil || o.Keyspace != "" && e.Keyspace != "" && e.Keyspace != o.Keyspace
}

// Replay reads the given full query logs, and sends their requests to each target, one request after the other. It prints the requests
// that fail or whose results differ between targets. If there were any, it returns an error at the end.
func Replay(ctx context.Context, paths []string, o Options, out io.Writer) (err error) {
	var targets []*target
	for _, text := range o.Targets {
		t, failure := connect(ctx, text, &o)
		if failure != nil {
			return failure
		}
		defer func() { err = errors.Join(err, t.close()) }()
		targets = append(targets, t)
	}
	var sent, skipped, failed, differing int
	var clock int64
	err = each(paths, o.Open, out, func(e *audit.Entry) error {
		if o.skips(e) {
			skipped++
			return nil
		}
		sent++
		p := e.Params()
		p.Flags &^= wire.FlagSkipMetadata | wire.FlagQueryKeyspace | wire.FlagNow
		// Use the time of the original request as the write timestamp, but keep the timestamps unique.
		if !p.Has(wire.FlagTimestamp) {
			clock = max(clock+1, e.At.UnixMicro())
			p.Flags, p.Timestamp = p.Flags|wire.FlagTimestamp, clock
		}
		var results []result
		for _, t := range targets {
			r, err := t.replay(e, sent)
			if err != nil {
				return fmt.Errorf("%s: request %d: %w", t.address, sent, err)
			}
			results = append(results, r)
		}
		if differ(results) {
			differing++
			report(out, results)
		} else if results[0].Error != "" {
			failed++
			report(out, results)
		}
		return ctx.Err()
	})
	fmt.Fprintf(out, "%d requests replayed, %d skipped, %d failed, %d differ\n", sent, skipped, failed, differing)
	if err == nil && failed+differing > 0 {
		return errors.New("some requests failed or differ")
	}
	return err
}

// target is a server that requests are sent to.
type target struct {
	conn              *client.Conn
	address, keyspace string
	// The field "results" is the file that receives this server's results, or nil.
	results *os.File
}

func connect(ctx context.Context, text string, o *Options) (t *target, err error) {
	at := strings.LastIndexByte(text, '@')
	user, password, _ := strings.Cut(text[:max(at, 0)], ":")
	t = &target{address: text[at+1:]}
	if _, _, err := net.SplitHostPort(t.address); err != nil {
		t.address = net.JoinHostPort(strings.Trim(t.address, "[]"), "9042")
	}
	if t.conn, err = client.Dial(ctx, t.address, client.Options{User: user, Password: password, TLS: o.TLS}); err != nil {
		return nil, fmt.Errorf("%s: %w", t.address, err)
	}
	if o.Results == "" {
		return t, nil
	}
	if err = os.MkdirAll(o.Results, 0o750); err == nil {
		name := filepath.Join(o.Results, strings.ReplaceAll(t.address, ":", "_")+".jsonl")
		t.results, err = os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	}
	if err != nil {
		t.conn.Close()
	}
	return t, err
}

func (t *target) close() error {
	if t.conn.Close(); t.results != nil {
		return t.results.Close()
	}
	return nil
}

// replay sends a request and stores its result. An error from the server is a result too.
func (t *target) replay(e *audit.Entry, number int) (result, error) {
	r := result{Number: number, Target: t.address, Statements: statementsOf(e)}
	err := t.send(e, &r)
	if refusal, ok := errors.AsType[*cql.Error](err); ok {
		r.Digest, r.Error, err = fmt.Sprintf("error %#04x", int(refusal.Code)), refusal.Message, nil
	}
	if err == nil && t.results != nil {
		err = json.NewEncoder(t.results).Encode(r)
	}
	return r, err
}

// send reads all pages. The digest covers the names of the columns and all values, in order.
func (t *target) send(e *audit.Entry, r *result) error {
	if e.Keyspace != "" && e.Keyspace != t.keyspace {
		if _, err := t.conn.Query("USE " + types.QuoteIdent(e.Keyspace)); err != nil {
			return err
		}
		t.keyspace = e.Keyspace
	}
	digest := sha256.New()
	for state := []byte(nil); ; {
		var res client.Result
		var err error
		if e.Batch != nil {
			res, err = t.conn.Do(wire.OpBatch, e.Batch.Append(nil, cql.V4))
		} else {
			q := *e.Query
			q.PagingState = state
			res, err = t.conn.Do(wire.OpQuery, q.Append(nil, cql.V4))
		}
		if err != nil {
			return err
		}
		r.Rows += len(res.Rows)
		for _, cell := range slices.Concat(res.Rows...) {
			digest.Write(wire.AppendBytes(nil, cell))
		}
		if state = res.PagingState; state == nil || e.Batch != nil {
			digest.Write(wire.AppendStringList(nil, res.Columns))
			r.Digest = hex.EncodeToString(digest.Sum(nil)[:16])
			return nil
		}
	}
}
