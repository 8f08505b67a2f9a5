package democmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cmd/helenus/internal/backupcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulkcmd"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/undo"
)

// writeStatement matches a statement that changes the rows of a table which it names with its keyspace.
var writeStatement = regexp.MustCompile(`(?i)^\s*(?:UPDATE|INSERT\s+INTO|DELETE\b.*?\bFROM|TRUNCATE(?:\s+TABLE)?)\s+(\w+\.\w+)`)

// lastWrite is the last statement at the prompt that has changed rows.
type lastWrite struct {
	table string // "" if there is nothing to undo
	// The statement began at "start", and was over at "end". The latter is zero until the next line is entered.
	start, end time.Time
}

// noteLine is called with each line that begins a statement or a command, before that runs.
func (d *demo) noteLine(ctx context.Context, line string) {
	if d.written.end.IsZero() {
		d.written.end = time.Now()
	}
	if m := writeStatement.FindStringSubmatch(line); m != nil {
		// A copy may lack the last second, so the statement waits until the write before it is that old.
		_ = backoff.Sleep(ctx, time.Until(d.written.start.Add(undo.Slack))) // the statement ends with ctx too
		d.written = lastWrite{table: strings.ToLower(m[1]), start: time.Now()}
	}
}

// undo takes back the last write by the commands of docs/recovery.md, and shows them.
func (d *demo) undo(ctx context.Context, out io.Writer) error {
	w := d.written
	if w.table == "" {
		return errors.New("there is nothing to undo: make a mistake first, such as DELETE FROM shop.items WHERE category = 'tools'")
	}
	dir, err := os.MkdirTemp("", "helenus-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	var admins, nodes []string
	for _, x := range d.ring.Nodes {
		if x.Runs() {
			admins, nodes = append(admins, net.JoinHostPort(x.Host(), strconv.Itoa(x.AdminPort()))), append(nodes, x.Address().String())
		}
	}
	run := func(cmd *cobra.Command, access string, addresses []string, args ...string) error {
		fmt.Fprintln(out, "$ helenus", cmd.Name(), strings.Join(args, " "))
		args = append(args, access, strings.Join(addresses, ","))
		if d.login.User != "" {
			args = append(args, "--username", d.login.User, "--password", d.login.Password)
		}
		cmd.SilenceErrors, cmd.SilenceUsage = true, true
		cmd.SetArgs(args)
		cmd.SetOut(out)
		cmd.SetErr(out)
		return cmd.ExecuteContext(ctx)
	}
	const exact = "2006-01-02T15:04:05.000000Z"
	start, end := w.start.UTC().Format(exact), w.end.UTC().Format(exact)
	old, file := fmt.Sprint(w.table, "_", w.start.Unix()), filepath.Join(dir, "wrong.jsonl")
	err = run(backupcmd.RestoreCommand(), "--host", admins, "--table", w.table, "--at", start, "--as", old)
	if err == nil {
		err = run(bulkcmd.DiffCommand(), "--nodes", nodes, old, w.table, file, "--between", start+","+end)
	}
	if errors.Is(err, cli.ExitCode(bulkcmd.ExitRejected)) { // some rows differ
		// One statement can make changes of each kind.
		err = run(bulkcmd.RevertCommand(), "--nodes", nodes, w.table, file, "--only", strings.Join(bulk.AllKinds, ","))
	}
	if err == nil {
		d.written = lastWrite{start: time.Now()}
		fmt.Fprintf(out, "The statement is undone. The copy %s stays until you drop it.\n", old)
	}
	return err
}
