// Package keyflags gives the tools the flags that name the keys of encrypted files, and the file systems that use those keys.
package keyflags

import (
	"fmt"
	"io"
	"path"
	"slices"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/cql/audit"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Add gives each of the commands the flags that name keys. The flag --key is another name of --key-file, except in the commands
// that have taken it from Cassandra's tools, where it names a partition.
func Add(commands ...*cobra.Command) {
	for _, cmd := range commands {
		fs := cmd.Flags()
		fs.StringArray("key-file", nil, "file with a key of encrypted files; may be given several times")
		if fs.Lookup("key") == nil {
			fs.Var(fs.Lookup("key-file").Value, "key", "the same as --key-file")
		}
		if fs.Lookup("config") == nil {
			fs.String("config", "", "the node's cassandra.yaml, for the keys in encryption_at_rest")
		}
	}
}

// keySources returns the keys that a command's flags name. The parameter cfg holds the node's settings, if the command has read them.
func keySources(cmd *cobra.Command, cfg *config.Config) ([]keysource.Source, error) {
	// Add has made the flags, so the type is known.
	files := cmd.Flags().Lookup("key-file").Value.(interface{ GetSlice() []string }).GetSlice()
	if cfg == nil {
		cfg = config.Default()
		if name := cmd.Flags().Lookup("config").Value.String(); name != "" {
			if _, err := cfg.Load(name, false); err != nil {
				return nil, err
			}
		}
	}
	// The node's own keys come first, because a tool that writes uses the first key.
	return sliceutil.Append(slices.Clone(cfg.Keys), files, func(name string) keysource.Source { return keysource.Source{File: name} }), nil
}

// DecryptingFS returns the file system for a command that only reads. Without keys it still recognises an encrypted file, and names its key.
func DecryptingFS(cmd *cobra.Command) (vfs.FS, error) {
	sources, err := keySources(cmd, nil)
	if err != nil {
		return nil, err
	}
	keys, err := keysource.Keys(sources)
	return crypt.Strict(vfs.OS{}, crypt.Reading(keys...)), err
}

// StoppedNodeFS returns the file system for a command that changes the folder of a stopped node. New files are encrypted only if the node's
// metadata log is, so a key that was given by mistake does not lock a plain node out of its folder.
func StoppedNodeFS(cmd *cobra.Command, cfg *config.Config, dir string) (vfs.FS, error) {
	sources, err := keySources(cmd, cfg)
	if err != nil {
		return nil, err
	}
	stored := ownersFS(dir)
	if crypt.Explain(stored, path.Join(vfs.Slashed(dir), "metadata.log")) == nil {
		sources = append([]keysource.Source{{Plain: true}}, sources...)
	}
	keys, err := keysource.Load(sources)
	if keys == nil {
		keys = crypt.Reading()
	}
	return crypt.New(stored, keys), err
}

// LogOpener returns the function that opens the files of request logs.
func LogOpener(cmd *cobra.Command) (audit.Opener, error) {
	fsys, err := DecryptingFS(cmd)
	return func(name string) (io.ReadCloser, error) { return vfs.OpenReader(fsys, vfs.Slashed(name)) }, err
}

// WithAdvice adds advice to the error of a tool that lacks a key.
func WithAdvice(cmd *cobra.Command, err error) error {
	if cmd.Flags().Lookup("key-file") != nil && crypt.IsKeyError(err) {
		return fmt.Errorf("%w. Give it with --key-file or --config", err)
	}
	return err
}
