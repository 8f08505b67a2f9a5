package migratecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/connect"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql/certs"
)

// liveSteps lists the subcommands of a live migration, each with its help line and the message that it prints when it is done.
var liveSteps = []struct{ name, short, done string }{
	{"check", "Say what cannot be moved exactly from a running Cassandra, and copy its schema", "The schema is copied. Next: helenus migrate mirror"},
	{"mirror", "Check, and then pass the requests of clients on to the origin", "Point the clients at this cluster. When all have moved: helenus migrate copy"},
	{"copy", "Copy the origin's rows: exactly from its snapshots, or by CQL", "The rows are copied. Next: helenus migrate verify"},
	{"send", "On a node of the origin: send its snapshot for copy --from-snapshots", ""},
	{"verify", "Compare both sides while clients write, and correct what differs", "All rows are compared, and the nodes keep both sides equal."},
	{"switch", "Let this cluster answer and decide; the origin still gets every write", "This cluster decides. Next: helenus migrate finish, or back"},
	{"back", "Let the origin answer and decide again", "The origin decides."},
	{"finish", "Let the origin go", "The migration is finished. The origin gets no more writes."},
	{"abort", "Give the migration up, and drop its keyspaces in this cluster", "The migration is given up. The origin has all acknowledged writes."},
	{"status", "Show the phase, the progress and the origin's clients", ""},
}

// FolderNamedAsStep resolves an ambiguous argument of helenus migrate. An argument such as "copy" may name both a step of a live migration
// and an existing data directory. folderNamedAsStep puts "./" before such an argument, so that it is read as the directory and not as a
// subcommand.
func FolderNamedAsStep(args []string) []string {
	args = slices.Clone(args)
	for _, step := range liveSteps {
		if i := slices.Index(args, step.name); i > 0 && args[0] == "migrate" && !slices.Contains([]string{"--snapshot", "--keyspace"}, args[i-1]) {
			if _, err := os.Stat(filepath.Join(step.name, "system_schema")); err == nil {
				args[i] = "./" + step.name
			}
		}
	}
	return args
}

// liveFlags holds the options of a subcommand of a live migration.
type liveFlags struct {
	connect.ClusterFlags
	step                               operations.MigrationStep
	passwordFile, ca, certificate, key string
	rate                               float64
	detach, drop, json                 bool
}

func liveCommand(name, short, done string) *cobra.Command {
	if name == "send" {
		return sendCommand(short)
	}
	f := &liveFlags{step: operations.MigrationStep{Step: name}}
	cmd := &cobra.Command{Use: name, Short: short, Args: cobra.NoArgs}
	f.AddAccess(cmd)
	flags := cmd.Flags()
	flags.Lookup("host").Usage = "admin endpoint of any node, HOST[:PORT]"
	switch name {
	case "check", "mirror":
		cmd.Use, cmd.Args = name+" ORIGIN[:PORT]...", cobra.MinimumNArgs(1)
		flags.StringSliceVar(&f.step.Keyspaces, "keyspace", nil, "move only these keyspaces")
		flags.BoolVar(&f.step.Roles, "roles", false, "also copy roles, their passwords and their permissions")
		flags.BoolVar(&f.step.SkipUnsupported, "skip-unsupported", false, "leave out the functions and indexes that Helenus cannot run")
		flags.StringVar(&f.step.Login.User, "origin-username", "", "role to log in as at the origin")
		flags.StringVar(&f.passwordFile, "origin-password-file", "", "file with its password (default: ORIGIN_PASSWORD)")
		flags.BoolVar(&f.step.Login.TLS, "origin-ssl", false, "use TLS for the origin")
		flags.StringVar(&f.ca, "origin-tls-ca", "", "use TLS, and trust the certificates in this PEM file")
		flags.BoolVar(&f.step.Login.AnyHost, "origin-tls-any-host", false, "with --origin-tls-ca, "+connect.AnyHostUsage)
		flags.StringVar(&f.certificate, "origin-tls-cert", "", "use TLS, and show the certificate in this PEM file")
		flags.StringVar(&f.key, "origin-tls-key", "", "PEM file with its key (default: the same file)")
	case "copy", "verify":
		flags.Float64Var(&f.rate, "rate", 0, "MiB that each node may read from the origin in a second, 0 for no limit (default: as before, at first 24)")
		flags.BoolVar(&f.detach, "detach", false, "do not wait for the end")
		if name == "copy" {
			flags.BoolVar(&f.step.FromSnapshots, "from-snapshots", false, "copy the origin's SSTables, which is exact, and print the commands for its nodes")
			flags.StringSliceVar(&f.step.Tables, "table", nil, "with --from-snapshots: copy these tables again, as KEYSPACE.TABLE (default: the inexact ones, or else all)")
		}
	case "finish":
		flags.BoolVar(&f.step.Force, "force", false, "do not ask the origin or compare with it; before the switch, only if the origin is lost")
	case "abort":
		flags.BoolVar(&f.drop, "drop-keyspaces", false, "confirm that the keyspaces are dropped in this cluster")
	case "status":
		flags.BoolVar(&f.json, "json", false, "print JSON")
	}
	if !slices.Contains([]string{"check", "abort", "status"}, name) {
		flags.StringSliceVar(&f.step.Ignore, "ignore-client", nil, "addresses or roles of the origin's clients that need not move, or all")
		flags.BoolVar(&f.step.IgnoreConditional, "ignore-conditional", false, "confirm that no other client sends conditional writes for these keyspaces to the origin")
		flags.BoolVar(&f.step.AcceptInexact, "accept-inexact", false, "confirm that the copy may lack the origin's tombstones and row markers")
	}
	if slices.Contains([]string{"verify", "switch", "back", "finish"}, name) {
		flags.StringVar(&f.step.Keep, "keep", "", "the side whose lists and counters stay where they differ after the switch: helenus, or origin with back")
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := f.complete(cmd, args); err != nil {
			return cli.Usage(cmd, err)
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		return f.run(ctx, nodetool.NewClient(backup.AdminAddress(f.Hosts[0]), f.Access), cmd.OutOrStdout(), done)
	}
	return cmd
}

// complete checks the options, and reads the files that they name.
func (f *liveFlags) complete(cmd *cobra.Command, args []string) error {
	l := &f.step.Login
	switch {
	case len(f.Hosts) != 1:
		return errors.New("--host must name one node")
	case f.step.Step == "abort" && !f.drop:
		return errors.New("abort drops the migrated keyspaces in this cluster: point the clients at the origin, and give --drop-keyspaces")
	case f.rate != 0 && !(f.rate >= 0.001 && f.rate <= 1e6):
		return errors.New("--rate must be 0, or between 0.001 and 1000000")
	case f.step.FromSnapshots && f.detach:
		return errors.New("--from-snapshots does not wait for the files, so it takes no --detach")
	case f.passwordFile != "" && l.User == "":
		return errors.New("--origin-password-file needs --origin-username")
	case f.key != "" && f.certificate == "":
		return errors.New("--origin-tls-key needs --origin-tls-cert")
	case l.AnyHost && f.ca == "":
		return errors.New("--origin-tls-any-host needs --origin-tls-ca")
	case cmd.Flags().Changed("rate"):
		f.step.Rate = new(int64(f.rate * (1 << 20)))
	}
	for _, arg := range args {
		f.step.Origin = append(f.step.Origin, strings.Split(arg, ",")...)
	}
	if l.User != "" {
		access := nodetool.Access{User: l.User}
		if err := access.ReadFiles(f.passwordFile, ""); err != nil {
			return err
		}
		l.Password = cmp.Or(access.Password, os.Getenv("ORIGIN_PASSWORD"))
	}
	for into, file := range map[*string]string{&l.CA: f.ca, &l.Certificate: f.certificate, &l.Key: f.key} {
		if file != "" {
			b, err := certs.ReadPEM(file)
			if err != nil {
				return err
			}
			*into, l.TLS = string(b), true
		}
	}
	return f.ReadAccess()
}

func (f *liveFlags) run(ctx context.Context, c *nodetool.Client, out io.Writer, done string) error {
	if f.step.Step == "status" {
		st, err := migrationStatus(ctx, c)
		if err != nil {
			return err
		}
		if f.json {
			return json.NewEncoder(out).Encode(st)
		}
		return printMigration(out, &st)
	}
	var res operations.MigrationResult
	if err := c.Call(ctx, admin.MigrationStepVerb.Name, f.step, &res); err != nil {
		return err
	}
	if f.step.FromSnapshots && len(res.Notes) > 0 {
		last := len(res.Notes) - 1
		res.Notes, done = res.Notes[:last], res.Notes[last]
	} else if f.detach {
		done = "The nodes are at work: see helenus migrate status"
	} else if f.step.Step == "copy" || f.step.Step == "verify" {
		if err := awaitNodes(ctx, c, out, f.step.Step); err != nil {
			return fmt.Errorf("%w\nThe nodes go on. The same command waits for them again", err)
		}
	}
	for _, line := range append(res.Notes, done) {
		fmt.Fprintln(out, nodetool.Printable(line))
	}
	return nil
}
