// Package hashcmd implements `helenus hash-password`.
package hashcmd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"
	"golang.org/x/crypto/bcrypt"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cql/auth"
)

// maxPasswordFile limits the size of a password file, in bytes. The limit is well above the longest password that bcrypt accepts.
const maxPasswordFile = 1 << 10

// Command returns the command `helenus hash-password`.
func Command() *cobra.Command {
	var plain, variable, file string
	var rounds int
	cmd := &cobra.Command{Use: "hash-password", Short: "Print a hash for CREATE ROLE ... WITH HASHED PASSWORD", Args: cobra.NoArgs}
	f := cmd.Flags()
	f.StringVarP(&plain, "plain", "p", "", "the password")
	f.StringVarP(&variable, "environment-var", "e", "", "variable with the password")
	f.StringVarP(&file, "input", "i", "", "file with the password, or - for the standard input; a line end at its end is left out")
	f.IntVarP(&rounds, "logrounds", "r", bcrypt.DefaultCost, "logarithm of the rounds of bcrypt")
	cmd.MarkFlagsMutuallyExclusive("plain", "environment-var", "input")
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		password := []byte(plain + os.Getenv(variable))
		if in := os.Stdin; file != "" {
			if file != "-" {
				if in, err = os.Open(file); err != nil {
					return err
				}
				defer in.Close()
			}
			if password, err = io.ReadAll(io.LimitReader(in, maxPasswordFile)); err != nil {
				return err
			}
			password = bytes.TrimSuffix(bytes.TrimSuffix(password, []byte("\n")), []byte("\r"))
		}
		switch {
		case len(password) == 0:
			return cli.Usage(cmd, errors.New("give a password that is not empty with -p, -e or -i"))
		case rounds < bcrypt.MinCost || rounds > auth.MaxCost:
			return cli.Usage(cmd, fmt.Errorf("--logrounds must be between %d and %d", bcrypt.MinCost, auth.MaxCost))
		}
		hash, err := bcrypt.GenerateFromPassword(password, rounds)
		if err == nil {
			fmt.Fprintf(cmd.OutOrStdout(), "%s\n", hash)
		}
		return err
	}
	return cmd
}
