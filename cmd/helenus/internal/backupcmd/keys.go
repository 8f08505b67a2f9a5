package backupcmd

import (
	"context"
	"fmt"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
)

// partOfStore returns the part of a store that a command can open: the backups of the key in keyFile, or the plain ones if keyFile is "".
func partOfStore(whole backup.Store, keyFile string) (backup.Store, error) {
	if keyFile == "" {
		return whole, nil
	}
	text, err := keysource.ReadFile(keyFile)
	if err != nil {
		return nil, err
	}
	encrypted, err := backup.Encrypt(whole, text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", keyFile, err)
	}
	return encrypted, nil
}

// noteOthers tells the operator of the backups that a command cannot open. The command "list" names each of them, and any other command
// names the newest one of each key.
func noteOthers(ctx context.Context, cmd *cobra.Command, s backup.Store) error {
	others, err := backup.Others(ctx, s)
	if len(others) == 0 {
		return err
	}
	w := tabwriter.NewWriter(cmd.ErrOrStderr(), 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "Note: the store has further backups. They are seen only with their own key in --encrypt, or without that flag if they are plain:")
	for i, e := range others {
		if cmd.Name() != "list" && slices.ContainsFunc(others[i+1:], func(later backup.Entry) bool { return later.Key == e.Key }) {
			continue
		}
		created, state := "time unknown", "incomplete"
		if !e.Created.IsZero() {
			created = e.Created.Format(time.RFC3339)
		}
		if e.Complete {
			state = "complete"
		}
		fmt.Fprintf(w, "  %s\t%s\t%s\t%s\n", e.Name, created, state, e.Kind())
	}
	return w.Flush()
}
