package instance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/audit"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

// loadKeys gets the keys that the setting encryption_at_rest names. The result is nil if there are none. The folders are taken from
// "running", because a change of those needs a restart.
func loadKeys(sources []keysource.Source, running *config.Config) (*crypt.Keyring, error) {
	for _, file := range keysource.Files(sources) {
		for _, dir := range nodeFolders(running) {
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

// nodeFolders returns the folders that the settings name for a node's files. Those that are not set are "".
func nodeFolders(cfg *config.Config) []string {
	return append([]string{cfg.DataDir, cfg.CommitlogDir, cfg.SavedCachesDir, cfg.CDC.Dir, cfg.Internode.Hints.Dir}, cfg.MoreDataDirs...)
}

// liesIn reports whether a file lies in or below a folder.
func liesIn(dir, file string) bool {
	dir, badDir := vfs.OS{}.Abs(dir)
	file, badFile := vfs.OS{}.Abs(file)
	return badDir == nil && badFile == nil && vfs.Contains(vfs.OS{}, dir, file)
}

// encryptFiles puts the encryption above a node's disk. A node without keys gets it too, so that it can be given keys while it runs.
func encryptFiles(cfg *config.Config, o *node.Options) error {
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

// KeyID implements audit.Encryption.
func (e logEncryption) KeyID() string { return e.disk.Keys().DataKeyID() }

// Open implements audit.Encryption.
func (e logEncryption) Open(name string) (audit.File, error) {
	return crypt.New(vfs.OS{}, e.disk.Keys()).Open(vfs.Slashed(name))
}

// encryptionControl handles the admin operations of encryption at rest.
type encryptionControl struct {
	recovery *recovery
	// renewTokens keeps the tokens of the given sources valid, in place of the earlier ones.
	renewTokens func([]keysource.Source)
}

// newEncryptionControl begins to renew the node's tokens for Vault, until ctx ends.
func newEncryptionControl(ctx context.Context, tasks *sync.WaitGroup, r *recovery) encryptionControl {
	var tokens keysource.Renewer
	c := encryptionControl{r, func(sources []keysource.Source) { tokens.Follow(ctx, sources, r.log) }}
	c.renewTokens(r.running.Keys)
	tasks.Go(func() {
		<-ctx.Done()
		c.renewTokens(nil)
	})
	return c
}

func (encryptionControl) settings() map[string]string { return nil }

func (c encryptionControl) verbs() []admin.Handler {
	return []admin.Handler{admin.Do(admin.ReloadEncryptionVerb, c.reload), admin.EncryptionStatusVerb.By(c.status), admin.ReencryptVerb.By(c.reencrypt)}
}

func (c encryptionControl) status(ctx context.Context, _ admin.Nothing) (operations.EncryptionStatus, error) {
	s, err := c.recovery.node.Encryption.Status(ctx)
	s.BackupKeys = c.recovery.backups.Keys()
	return s, err
}

func (c encryptionControl) reencrypt(ctx context.Context, _ admin.Nothing) (operations.EncryptionStatus, error) {
	if err := c.recovery.node.Encryption.Reencrypt(ctx); err != nil {
		return operations.EncryptionStatus{}, err
	}
	return c.status(ctx, admin.Nothing{})
}

func (c encryptionControl) reload(ctx context.Context, a admin.ReloadEncryption) error {
	cfg, err := c.recovery.settingsNow()
	if err != nil {
		return err
	}
	keys, err := loadKeys(cfg.Keys, c.recovery.running)
	if err != nil {
		return operations.Failed("%v. Nothing was changed", err)
	}
	if err := c.recovery.node.Encryption.Reload(ctx, keys, a.LostKey); err != nil {
		return err
	}
	if c.renewTokens(cfg.Keys); !a.LostKey {
		return nil
	}
	// The data are in danger until the files are rewritten, so that goes on even if the operator's connection breaks.
	s, err := c.reencrypt(context.WithoutCancel(ctx), admin.Nothing{})
	if err == nil && slices.ContainsFunc(s.Keys, func(k operations.KeyUse) bool { return k.Lost }) {
		err = errors.New("some files were in use")
	}
	if err != nil {
		return operations.Failed("not all files have left the lost key: %v. Do not stop the node, and run nodetool reencrypt", err)
	}
	return nil
}
