// Package diagnosecmd implements `helenus diagnose`, which writes a report on a node into a zip file.
package diagnosecmd

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/insight"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/connect"
	"github.com/helenusdb/helenus/cmd/helenus/internal/keyflags"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/internal/redact"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Command returns the command `helenus diagnose`. The parameter is the program's version.
func Command(version string) *cobra.Command {
	var f connect.ClusterFlags
	var profile admin.Profile
	cmd := &cobra.Command{Use: "diagnose [FILE]", Short: "Write a zip archive about all nodes for a bug report, without rows, keys or secrets", Args: cobra.MaximumNArgs(1)}
	f.AddAccess(cmd)
	cmd.Flags().Lookup("host").Usage = "admin endpoint of any one node, HOST[:PORT]"
	cmd.Flags().IntVar(&profile.Seconds, "profile-seconds", 5, "length of the processor profile, or 0 for none")
	dir := cmd.Flags().String("data-dir", "", "read the data folder of a node that does not start, and ask no node")
	keyflags.Add(cmd)
	for _, name := range []string{"host", "profile-seconds"} {
		cmd.MarkFlagsMutuallyExclusive("data-dir", name)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(f.Hosts) != 1 {
			return cli.Usage(cmd, errors.New("--host takes one node, which asks the others"))
		}
		if *dir == "" && slices.ContainsFunc([]string{"data-dir", "key", "key-file", "config"}, cmd.Flags().Changed) {
			return cli.Usage(cmd, errors.New("--data-dir must name the folder to read"))
		}
		if err := f.ReadAccess(); err != nil {
			return err
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		name := append(args, time.Now().UTC().Format("helenus-diagnosis-20060102-150405.zip"))[0]
		file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		var d admin.Diagnosis
		if *dir != "" {
			d, err = diagnoseFolder(cmd, *dir, version)
		} else {
			err = nodetool.NewClient(backup.AdminAddress(f.Hosts[0]), f.Access).Call(ctx, admin.DiagnoseVerb.Name, profile, &d)
		}
		if err == nil {
			err = writeDiagnosis(file, d)
		}
		if err = errors.Join(err, file.Close()); err != nil {
			return errors.Join(err, os.Remove(name))
		}
		for _, line := range d.Missing {
			fmt.Fprintln(cmd.ErrOrStderr(), "Missing:", nodetool.Printable(line))
		}
		fmt.Fprintf(cmd.OutOrStdout(), "Wrote %s. It shows your schema, addresses and role names, so look at it before you publish it.\n", name)
		return nil
	}
	return cmd
}

// diagnoseFolder goes on without the keys if it cannot get them, because that may be why the node does not start.
func diagnoseFolder(cmd *cobra.Command, dir, version string) (admin.Diagnosis, error) {
	fsys, noKeys := keyflags.DecryptingFS(cmd)
	if noKeys != nil {
		fsys = crypt.Strict(vfs.OS{}, crypt.Reading())
	}
	dir, err := fsys.Abs(dir)
	if err != nil {
		return admin.Diagnosis{}, err
	}
	d, err := insight.DiagnoseFolder(fsys, dir, version)
	if noKeys != nil {
		d.Missing = append(d.Missing, "the keys: "+redact.WithoutValues(noKeys.Error()))
	}
	return d, err
}

// writeDiagnosis writes the files as a zip archive.
func writeDiagnosis(w io.Writer, d admin.Diagnosis) error {
	files := map[string][]byte{}
	if maps.Copy(files, d.Files); len(d.Missing) > 0 {
		files["missing.txt"] = []byte(strings.Join(d.Missing, "\n") + "\n")
	}
	archive := zip.NewWriter(w)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !fs.ValidPath(name) {
			return fmt.Errorf("the node has sent a file with the invalid name %q", name)
		}
		entry, err := archive.CreateHeader(&zip.FileHeader{Name: "diagnosis/" + name, Method: zip.Deflate, Modified: time.Now()})
		if err == nil {
			_, err = entry.Write(files[name])
		}
		if err != nil {
			return err
		}
	}
	return archive.Close()
}
