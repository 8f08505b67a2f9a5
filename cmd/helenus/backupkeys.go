package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/cmd/helenus/internal/backup"
)

// partOfStore returns the part of a store that a command works with: the backups of the key in keyFile, or the plain backups if keyFile
// is "". The command cannot see the backups of other keys, so partOfStore tells the operator about them.
func partOfStore(ctx context.Context, cmd *cobra.Command, stored backup.Store, keyFile string) (backup.Store, error) {
	part, own := stored, ""
	if keyFile != "" {
		text, err := keysource.ReadFile(keyFile)
		if err != nil {
			return nil, err
		}
		encrypted, err := backup.Encrypt(stored, text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", keyFile, err)
		}
		part, own = encrypted, encrypted.Key
	}
	if cmd.Name() == "backup" {
		return part, nil
	}
	keys, err := backup.Keys(ctx, stored)
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return key == own })
	if len(others) == 0 {
		return part, nil
	}
	notice := "the store has backups that are encrypted with " + strings.Join(others, ", ")
	// Without a name, these commands take the newest backup, and an old plain one must not pass for that.
	if name := cmd.Flags().Lookup("name"); name != nil && name.Value.String() == "" && !slices.Contains(keys, own) {
		return nil, fmt.Errorf("%s: give the file of that key with --encrypt, or name another backup with --name", notice)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "Note: %s. They are seen only with the file of their key in --encrypt\n", notice)
	return part, nil
}
