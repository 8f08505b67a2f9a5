package instance

import (
	"context"
	"fmt"

	"github.com/helenusdb/helenus/cluster"
	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/cql/audit"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

// loadKeys gets the keys that the setting encryption_at_rest names. The result is nil if there are none. The folders are taken from
// "running", because a change of those needs a restart.
func loadKeys(sources []keysource.Source, running *config.Config) (*crypt.Keyring, error) {
	dirs := append([]string{running.DataDir, running.CommitlogDir, running.SavedCachesDir, running.CDC.Dir, running.Internode.Hints.Dir}, running.MoreDataDirs...)
	for _, file := range keysource.Files(sources) {
		for _, dir := range dirs {
			if dir != "" && liesIn(dir, file) {
				return nil, fmt.Errorf("%s: %s lies in the node's folder %s, so whoever gets the data would get the key too: move it",
					config.AtRestName, file, dir)
			}
		}
	}
	keys, err := keysource.Load(sources)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", config.AtRestName, err)
	}
	return keys, nil
}

// liesIn reports whether a file lies in or below a folder.
func liesIn(dir, file string) bool {
	dir, badDir := vfs.OS{}.Abs(dir)
	file, badFile := vfs.OS{}.Abs(file)
	return badDir == nil && badFile == nil && vfs.Contains(vfs.OS{}, dir, file)
}

// encryptFiles puts the encryption above a node's disk. A node without keys gets it too, so that it can be given keys while it runs.
func encryptFiles(cfg *config.Config, o *cluster.Options) error {
	if o.Dir == "" {
		if len(cfg.Keys) > 0 {
			o.Log.Warn(config.AtRestName + " has no effect: a node in memory writes no data files")
		}
		return nil
	}
	keys, err := loadKeys(cfg.Keys, cfg)
	o.Encryption = crypt.New(o.FS, keys)
	o.FS = o.Encryption
	return err
}

// logEncryption lets the request logs use the keys of a node. These logs are always written to the real disk.
type logEncryption struct{ disk *crypt.FS }

// KeyName implements audit.Encryption.
func (e logEncryption) KeyName() string { return e.disk.Keys().KeyName() }

// Open implements audit.Encryption.
func (e logEncryption) Open(name string) (audit.File, error) {
	return crypt.New(vfs.OS{}, e.disk.Keys()).Open(vfs.Slashed(name))
}

// encryptionControl handles the admin operations of encryption at rest.
type encryptionControl struct {
	node    *cluster.Node
	running *config.Config
	// reconfigure reads the settings again. It is nil if the node is embedded in another program.
	reconfigure func() (*config.Config, error)
}

func (encryptionControl) settings() map[string]string { return nil }

func (c encryptionControl) verbs() []admin.Handler {
	e := c.node.Encryption
	return []admin.Handler{
		admin.Do(admin.ReloadEncryptionVerb, c.reload),
		admin.EncryptionStatusVerb.By(func(ctx context.Context, _ admin.Nothing) (admin.EncryptionStatus, error) { return e.Status(ctx) }),
		admin.ReencryptVerb.By(func(ctx context.Context, _ admin.Nothing) (admin.EncryptionStatus, error) {
			if err := e.Reencrypt(ctx); err != nil {
				return admin.EncryptionStatus{}, err
			}
			return e.Status(ctx)
		}),
	}
}

func (c encryptionControl) reload(ctx context.Context, _ admin.Nothing) (err error) {
	cfg := c.running
	if c.reconfigure != nil {
		if cfg, err = c.reconfigure(); err != nil {
			return err
		}
	}
	keys, err := loadKeys(cfg.Keys, c.running)
	if err != nil {
		return admin.Failed("%v. Nothing was changed", err)
	}
	return c.node.Encryption.Reload(ctx, keys)
}
