// Package backupcmd is the command line of `helenus backup` and `helenus restore`, whose work the package backup does.
package backupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/backup/objectstore"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/connect"
	"github.com/helenusdb/helenus/internal/progressbar"
)

const storeHelp = "\n\nSTORE is a directory, s3://BUCKET/PREFIX or az://CONTAINER/PREFIX. S3 needs --s3-endpoint, and Azure needs\n" +
	"AZURE_STORAGE_ACCOUNT. Credentials are found as the tools of AWS and Azure find them."

// storeCommand returns a command whose argument is the directory or bucket that holds the backups.
func storeCommand(verb, short string, run func(context.Context, *cobra.Command, backup.Store) error) *cobra.Command {
	var options objectstore.Options
	o := &options.S3
	var keyFile string
	cmd := &cobra.Command{Use: verb + " STORE", Short: short, Long: short + "." + storeHelp, Args: cobra.ExactArgs(1)}
	cmd.Flags().StringVar(&o.Endpoint, "s3-endpoint", "", "URL of the S3-compatible store (default: AWS_ENDPOINT_URL)")
	cmd.Flags().StringVar(&o.Region, "s3-region", "", "region of the bucket (default: what the endpoint, AWS_REGION or the store says)")
	cmd.Flags().StringVar(&keyFile, "encrypt", "", "file with the key of encrypted backups, from helenus keygen")
	cmd.Flags().BoolVar(&o.VirtualHost, "s3-virtual-host", false, "name the bucket in the host, not in the path")
	cmd.Flags().StringVar(&o.Encryption, "s3-sse", "", "let S3 encrypt new objects: AES256 or aws:kms (default: as the bucket says)")
	cmd.Flags().StringVar(&o.KMSKey, "s3-sse-kms-key", "", "the key in KMS with which S3 encrypts new objects")
	cmd.Flags().StringVar(&options.AzureEndpoint, "azure-endpoint", "", "URL of the Azure storage account (default: from AZURE_STORAGE_ACCOUNT)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		o.Endpoint = cmp.Or(o.Endpoint, os.Getenv("AWS_ENDPOINT_URL"))
		options.Waiting = func(err error) { fmt.Fprintf(cmd.ErrOrStderr(), "Waiting for the store: %v\n", err) }
		s, err := objectstore.Open(args[0], options)
		if err != nil {
			return cli.Usage(cmd, err)
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		for _, flag := range []string{"encrypt", "s3-sse", "s3-sse-kms-key"} {
			if given := cmd.Flag(flag); given.Changed && given.Value.String() == "" {
				return cli.Usage(cmd, fmt.Errorf("--%s is empty", flag))
			}
		}
		if s, err = partOfStore(s, keyFile); err != nil {
			return err
		}
		if err := noteOthers(ctx, cmd, s); backup.IsForbidden(err) {
			fmt.Fprintf(cmd.ErrOrStderr(), "Warning: backups with other keys cannot be listed: %v\n", err)
		} else if err != nil {
			return err
		}
		return run(ctx, cmd, s)
	}
	return cmd
}

// LongPassword replaces nodetool's flag -pw with --password in the arguments of backup, restore and migrate, which know only the long
// name.
func LongPassword(args []string) []string {
	if i := slices.Index(args, "-pw"); i > 0 && slices.Contains([]string{"backup", "restore", "migrate"}, args[0]) {
		return slices.Replace(slices.Clone(args), i, i+1, "--password")
	}
	return args
}

// Command returns the command `helenus backup`.
func Command() *cobra.Command {
	var f connect.ClusterFlags
	var o backup.Options
	var keep uint16
	var plain bool
	cmd := storeCommand("backup", "Copy a running cluster to a directory or a bucket of S3 or Azure", func(ctx context.Context, cmd *cobra.Command, s backup.Store) error {
		if keep > 0 && len(o.Keyspaces) > 0 {
			return cli.Usage(cmd, errors.New("--keep needs a backup of all keyspaces, because it removes older backups of every keyspace"))
		}
		if o.Shared && o.Name == "" || !o.Shared && cmd.Flags().Changed("shared-wait") {
			return cli.Usage(cmd, errors.New("--shared-wait needs --shared, and --shared needs the same --name for all nodes"))
		}
		c, err := f.Connect(ctx, cmd)
		if err != nil {
			return err
		}
		if _, encrypted := s.(*backup.Encrypted); c.Encrypts() && !encrypted && !plain {
			return errors.New("this cluster encrypts its files, and the backup would be plain: give --encrypt with a key file, or --plain if that is meant")
		}
		bar := progressbar.New(cmd.OutOrStdout(), progressbar.Bytes)
		defer bar.Close()
		o.Name, o.Jobs, o.Report = cmp.Or(o.Name, time.Now().UTC().Format("20060102T150405Z")), f.Jobs, &backup.Report{Out: bar}
		if o.Shared && !c.Leads() {
			if err = backup.Contribute(ctx, c, s, o); err == nil {
				fmt.Fprintf(bar, "This node's share of backup %s is in the store: %v\n", o.Name, o.Report)
			}
			return err
		}
		m, err := backup.Create(ctx, c, s, o)
		if err != nil {
			return err
		}
		if fmt.Fprintf(bar, "Backup %s is %s: %v\n", o.Name, m.State(), o.Report); keep > 0 {
			err = backup.Prune(ctx, s, m, int(keep), o.Report)
		}
		if err == nil && m.IsPartial() {
			return cli.ExitCode(cli.ExitPartial)
		}
		return err
	})
	f.Add(cmd)
	fs := cmd.Flags()
	fs.StringVar(&o.Name, "name", "", "name of the backup; an incomplete one is continued (default: the time)")
	fs.StringSliceVar(&o.Keyspaces, "keyspace", nil, "copy only these keyspaces; system_auth has the roles")
	fs.Uint16Var(&keep, "keep", 0, "afterwards keep this many backups of the whole cluster, and remove older ones (default: remove none)")
	fs.BoolVar(&o.Verify, "verify", false, "read every SSTable back from the store, and replace damaged ones")
	fs.BoolVar(&o.Shared, "shared", false, "copy only the files of the first --host, while the same command runs for each other node")
	fs.DurationVar(&o.SharedWait, "shared-wait", time.Hour, "how long to wait for those commands while no file arrives")
	fs.BoolVar(&plain, "plain", false, "allow a plain backup of nodes that encrypt their files")
	cmd.MarkFlagsMutuallyExclusive("plain", "encrypt")
	fs.BoolVar(&f.SkipDown, "skip-down", false, "leave out nodes that are down, if every range has a replica that is up")
	cmd.AddCommand(storeCommand("list", "List the backups of a store", listBackups), verifyBackupCommand(), removeBackupCommand())
	return cmd
}

func listBackups(ctx context.Context, cmd *cobra.Command, s backup.Store) error {
	all, err := backup.List(ctx, s)
	w := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "Name\tSnapshot\tState\tNodes\tSSTables\tSize\tCluster")
	for _, m := range all {
		fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%d\t%s\t%q\n", m.Name, m.Created.Format(time.RFC3339), m.State(), len(m.Spans), len(m.SSTables), progressbar.Bytes(m.Size()), m.Cluster)
	}
	return errors.Join(err, w.Flush())
}

func verifyBackupCommand() *cobra.Command {
	var name string
	cmd := storeCommand("verify", "Check every byte of a backup", func(ctx context.Context, cmd *cobra.Command, s backup.Store) error {
		// With a key, the command checks the newest backup of that key, even if another key has a newer one.
		m, err := backup.Find(ctx, s, name)
		if err != nil || !cmd.Flags().Changed("encrypt") {
			m, err = backup.Choose(ctx, s, name)
		}
		if err != nil {
			return err
		}
		if err = backup.Verify(ctx, s, m, connect.DefaultJobs); err == nil {
			fmt.Fprintf(cmd.OutOrStdout(), "Backup %s is intact: %d SSTables, %s\n", m.Name, len(m.SSTables), progressbar.Bytes(m.Size()))
		}
		for _, warning := range m.Warnings() {
			fmt.Fprintln(cmd.OutOrStdout(), warning)
		}
		return err
	})
	cmd.Flags().StringVar(&name, "name", "", "name of the backup (default: the newest)")
	return cmd
}

func removeBackupCommand() *cobra.Command {
	var name string
	cmd := storeCommand("remove", "Remove a backup and the SSTables that no other one needs", func(ctx context.Context, cmd *cobra.Command, s backup.Store) error {
		if name == "" {
			return cli.Usage(cmd, errors.New("--name is missing"))
		}
		freed, err := backup.Remove(ctx, s, name)
		if err == nil {
			fmt.Fprintf(cmd.OutOrStdout(), "Backup %s is removed: %s freed\n", name, progressbar.Bytes(freed))
		}
		return err
	})
	cmd.Flags().StringVar(&name, "name", "", "name of the backup")
	return cmd
}

// RestoreCommand returns the command `helenus restore`.
func RestoreCommand() *cobra.Command {
	var f connect.ClusterFlags
	var o backup.RestoreOptions
	var name, as string
	var tables []string
	var once bool
	cmd := storeCommand("restore", "Bring a backup into a running cluster of any size", func(ctx context.Context, cmd *cobra.Command, s backup.Store) error {
		excerpt, err := parseExcerpt(cmd, tables, o.Keyspaces, as)
		if err := cmp.Or(err, cli.CheckReplication(o.Replication)); err != nil {
			return cli.Usage(cmd, err)
		}
		if o.Roles && excerpt != nil {
			return cli.Usage(cmd, errors.New("--roles does not go with --table or --as"))
		}
		if o.Roles && len(o.Keyspaces) > 0 {
			o.Keyspaces = append(o.Keyspaces, foreign.AuthKeyspace)
		}
		var m *backup.Manifest
		if !once {
			if m, err = backup.Choose(ctx, s, name); err != nil {
				return err
			}
		}
		c, err := f.Connect(ctx, cmd)
		if err != nil {
			return err
		}
		bar := progressbar.New(cmd.OutOrStdout(), progressbar.Bytes)
		defer bar.Close()
		o.Jobs, o.Report = f.Jobs, &backup.Report{Out: bar}
		switch {
		case once:
			m, err = backup.RestoreOnce(ctx, c, s, name, o)
		case excerpt != nil:
			err = backup.RestoreExcerpt(ctx, c, s, m, *excerpt, o)
		default:
			err = backup.Restore(ctx, c, s, m, o)
		}
		if err == nil && m == nil {
			fmt.Fprintln(bar, "Nothing was changed: this cluster was restored from the store before, or has written backups there")
		} else if err == nil {
			fmt.Fprintf(bar, "Backup %s is restored: %v\n", m.Name, o.Report)
		}
		return err
	})
	cmd.Long = cmd.Short + ". All nodes must be up.\n" +
		"Missing keyspaces and tables are created. A table that exists must be empty, unless --merge is given. Roles and permissions\n" +
		"are restored into another cluster that has no roles of its own, or with --roles. The cluster's superusers keep their passwords.\n" +
		"The restore is refused if the cluster lacks the logins or permissions that protected the data, unless --insecure is given.\n" +
		"Keep clients from writing to the restored tables until the end. After a failure, run the same command to continue.\n\n" +
		"With --at, --table and --as, and without STORE, it copies a table as it was at a time within the nodes' undo_window." + storeHelp
	f.Add(cmd)
	fs := cmd.Flags()
	fs.StringVar(&name, "name", "", "name of the backup (default: the newest)")
	fs.StringSliceVar(&o.Keyspaces, "keyspace", nil, "restore only these keyspaces; system_auth has the roles")
	fs.StringSliceVar(&tables, "table", nil, "restore only this table, KEYSPACE.TABLE")
	fs.StringVar(&as, "as", "", "restore the --table or the --keyspace under this name, beside the original")
	fs.BoolVar(&once, "once", false, "do nothing if this cluster was restored from the store before, or has written backups there")
	fs.BoolVar(&o.Roles, "roles", false, "merge in roles and permissions, even if that brings back dropped ones")
	fs.BoolVar(&o.NoRoles, "no-roles", false, cli.NoRolesHelp)
	cmd.MarkFlagsMutuallyExclusive("roles", "no-roles")
	fs.BoolVar(&o.Partial, "partial", false, "restore a backup that is known to lack rows")
	fs.BoolVar(&o.Insecure, "insecure", false, "restore even if the data are then less protected than the backup or the cluster had them")
	fs.StringToIntVar(&o.Replication, "replication", nil, "replicas of the keyspaces that are created, DC=N,... (default: as in the backup)")
	fs.BoolVar(&o.Merge, "merge", false, "allow tables that have data; the newer timestamp wins")
	fs.StringVar(&o.TempDir, "temp-dir", "", "folder for the SSTables on their way (default: the system's)")
	addAt(cmd, &f, func() (*backup.Excerpt, error) { return parseExcerpt(cmd, tables, nil, as) })
	return cmd
}
