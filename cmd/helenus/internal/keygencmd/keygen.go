// Package keygencmd implements `helenus keygen`, which writes a key for encrypted files and backups.
package keygencmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"filippo.io/age"
	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Command returns the command `helenus keygen`.
func Command() *cobra.Command {
	return &cobra.Command{
		Use: "keygen FILE", Short: "Make a key for encrypted nodes and backups", Args: cobra.ExactArgs(1),
		Long: "Make a key for encryption_at_rest or for helenus backup --encrypt, and write it to a new FILE, or to the standard output\n" +
			"if FILE is -. Keep a copy in a safe place: data whose key is lost cannot be recovered.",
		RunE: func(cmd *cobra.Command, args []string) error {
			// The key has the form of an identity of age, so that age can open a backup without Helenus.
			identity, err := age.GenerateX25519Identity()
			if err != nil {
				return err
			}
			key, err := crypt.ParseSecret(identity.String())
			if err != nil {
				return err
			}
			text := fmt.Sprintf("# This is the Helenus key %s. Data that it has encrypted cannot be read without it.\n%s\n", key.Name(), identity)
			if args[0] == "-" {
				_, err := fmt.Fprint(cmd.OutOrStdout(), text)
				return err
			}
			if err := writeKeyFile(args[0], text); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s holds the new key %s. Keep a copy in a safe place: a lost key means lost data.\n", args[0], key.Name())
			return err
		},
	}
}

// writeKeyFile durably writes a new file that only its owner can read.
func writeKeyFile(name, text string) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s exists and was left alone, because data may depend on it", name)
	}
	if err != nil {
		return err
	}
	if _, err = f.WriteString(text); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return vfs.OS{}.SyncDir(vfs.Slashed(filepath.Dir(name)))
}
