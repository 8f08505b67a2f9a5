package startcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/earlystop"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/noeffect"
)

// CassandraCommand returns the command `helenus cassandra`. It starts a node with the same flags, configuration file and folders as
// Cassandra's own start script. Source: bin/cassandra.
func CassandraCommand(version string) *cobra.Command {
	f := Flags{Options: instance.Options{Version: version}}
	cmd := NodeCommand(&f)
	cmd.Use = "cassandra"
	cmd.Short = "Start a node as Cassandra's program does, with its flags and folders; also by a link of that name"
	cmd.Long = "Start a node as Cassandra's program does. It reads cassandra.yaml from $CASSANDRA_CONF. Without that variable it looks in\n" +
		image.CassandraConf + " and then in " + image.CassandraConf + "/conf, and it starts with the defaults if it finds no file. Unless the file or\n" +
		"--data-dir says otherwise, the data are in " + image.CassandraHome + "/data if " + image.CassandraHome + " exists, and else in ./helenus-data.\n" +
		"Unlike Cassandra it stays in the foreground, unless --background is given or the image's tag ends in -cassandra or -bitnami.\n" +
		"All flags and variables of 'helenus start' count too."
	fs := cmd.Flags()
	foreground := fs.BoolP("foreground", "f", false, "stay in the foreground")
	show := fs.BoolP("show-version", "v", false, "print the version of Cassandra that this node is compatible with")
	root := fs.BoolP("allow-root", "R", false, "run as root, as it does without the flag too")
	pidFile := fs.StringP("pid", "p", "", "file to write the process id to")
	properties := fs.StringArrayP("define", "D", nil, "a system property, like cassandra.native_transport_port=9142 or cassandra.settings.NAME=VALUE")
	heap := fs.StringP("heap-dump", "H", "", noeffect.Find("cassandra -H").Help())
	crash := fs.StringP("error-file", "E", "", noeffect.Find("cassandra -E").Help())
	background := fs.Bool("background", false, "return when the node serves clients, and leave it running; needs -Dcassandra.logdir")
	inImage := fs.Bool(EntryFlag, false, "")
	fs.Lookup(EntryFlag).Hidden = true
	// Cassandra's script drops the JVM's options and further words, so the commands of containers have them.
	jvm := fs.StringArrayP("jvm-option", "X", nil, "")
	fs.Lookup("jvm-option").Hidden = true
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if !*inImage || !image.Current().Traits().HasModel {
			return cobra.NoArgs(cmd, args)
		}
		for _, word := range args {
			f.warnings = append(f.warnings, "The argument "+word+" has no effect")
		}
		return nil
	}
	start := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *show {
			_, err := fmt.Fprintln(cmd.OutOrStdout(), cql.ReleaseVersion)
			return err
		}
		if *inImage {
			f.image = cmp.Or(image.Current(), image.Small)
		}
		// A container ends with its first process, so that process stays in the foreground.
		if !*foreground && f.image.Traits().HasModel && os.Getpid() != 1 {
			*background = true
		} else if !*foreground {
			f.warnings = append(f.warnings, "cassandra stays in the foreground, also without -f: give --background, or let systemd or a container run it")
		}
		if *heap != "" || *crash != "" {
			f.warnings = append(f.warnings, "-H and -E have no effect: there is no JVM")
		}
		for _, option := range *jvm {
			f.warnings = append(f.warnings, "-X"+option+" has no effect: there is no JVM")
		}
		f.logDir = os.Getenv(image.Prefix + "LOG_DIR")
		_ = *root // accepted and ignored: Helenus may run as root
		if *pidFile != "" {
			f.pidFile, f.pidFileOptional = *pidFile, true
		}
		// A container may be stopped while cassandra-env.sh runs.
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		earlystop.End()
		cmd.SetContext(ctx)
		defined, err := inheritedProperties(ctx, f.image)
		if ctx.Err() != nil {
			return nil
		} else if err != nil {
			return instance.ConfigError{Err: err}
		}
		defined = append(defined, *properties...)
		if err := f.define(cmd.Flags(), defined); err != nil {
			return cli.Usage(cmd, err)
		}
		if *background {
			stop()
			return startInBackground(f.logDir, cmd.ErrOrStderr())
		}
		if err := f.likeCassandra(cmd.Flags()); err != nil {
			return err
		}
		if f.ConfigFile != "" && !f.image.Traits().HasModel {
			f.warnings = append(f.warnings, unreadProperties(filepath.Dir(f.ConfigFile), defined)...)
		}
		return start(cmd, args)
	}
	return cmd
}

// likeCassandra sets Cassandra's default configuration file and data folder. Neither has to exist.
func (f *Flags) likeCassandra(flags *pflag.FlagSet) error {
	if _, err := os.Stat(image.CassandraHome); err == nil && f.home == "" {
		f.home = image.CassandraHome
	}
	if flags.Changed("config") || os.Getenv(cli.EnvPrefix+"CONFIG") != "" {
		return nil
	}
	folders := []string{image.CassandraConf, image.CassandraConf + "/conf"} // as in Cassandra's deb and rpm
	if dir := os.Getenv("CASSANDRA_CONF"); dir != "" {
		folders = []string{dir}
	}
	var found []string
	for _, dir := range folders {
		if _, err := os.Stat(filepath.Join(dir, "cassandra.yaml")); !errors.Is(err, fs.ErrNotExist) {
			found = append(found, filepath.Join(dir, "cassandra.yaml"))
		}
	}
	if len(found) == 0 {
		return nil
	}
	if len(found) > 1 {
		f.warnings = append(f.warnings, found[1]+" is not read, because "+found[0]+" exists: set CASSANDRA_CONF to choose")
	}
	return flags.Set("config", found[0])
}
