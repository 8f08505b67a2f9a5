// Package helenus embeds a database in a Go program. It speaks Apache Cassandra's protocol and query language, so every
// Cassandra driver works with it.
//
//	db, err := helenus.Open(ctx, helenus.Options{Dir: "data"})
//	if err != nil {
//		return err
//	}
//	defer db.Close()
//	session, err := gocql.NewCluster(db.Address()).CreateSession()
//
// A program may open several databases. They change nothing that belongs to the whole process: signals, the limits of the garbage collector and
// the default logger are the program's.
//
// For tests, use package helenustest. These two packages are the module's API; the others may change in any release.
package helenus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"strconv"
	"sync"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options say which database to open. Either Dir or Memory must be set.
type Options struct {
	// Dir is the folder of the data. It is made if it does not exist. One process at a time can open it.
	Dir string
	// Memory keeps all data in memory. It is gone after Close.
	Memory bool
	// EncryptionKeys encrypts and authenticates the files in Dir. Each element is the text of a key file, as "helenus keygen" makes it, or
	// any line of at least 32 random ASCII characters. New files get the first key, and the others open older files. If the first element
	// is "plain", new files are not encrypted. Data whose key is lost cannot be recovered.
	EncryptionKeys []string

	// Address is where clients connect, as host:port. Port 0 chooses a free port. An empty Address means 127.0.0.1:0, which only this
	// machine can reach.
	Address string
	// Insecure allows an Address that other machines can reach, even without authentication or with the default
	// password.
	Insecure bool

	// Log receives the database's log. If nil, warnings and errors go to [slog.Default] and the rest is dropped.
	Log *slog.Logger
	// Settings holds settings of cassandra.yaml by name. Each value is written as in that file, such as "read_request_timeout": "2s". An
	// unknown name is an error. The setting memory_limit limits the memory of memtables, caches and requests. Its default is 512MiB, or
	// half of the machine's memory if that is less.
	Settings map[string]string
}

// DB is an open database. Its methods may be called from any goroutine.
type DB struct {
	node *instance.Instance
	once sync.Once
	err  error // the result of Close
}

// This map lists the settings that Options.Settings must not contain, each with advice on which field of Options to set instead.
var fixed = map[string]string{
	"data_file_directories": "set Options.Dir instead", "rpc_address": "set Options.Address instead", "rpc_interface": "set Options.Address instead",
	"native_transport_port": "set Options.Address instead",
}

// This map is used for error messages. It translates each flag of the helenus command to the matching option or setting of this package.
var options = map[string]string{
	"port": "Options.Address", "listen-address": "Options.Address", "insecure": "Options.Insecure", "data-dir": "Options.Dir",
	"internode-port": "the setting storage_port", "internode-address": "the setting listen_address",
}

// Open opens a database and returns when clients can connect. ctx bounds only this call; cancelling it later has no
// effect.
func Open(ctx context.Context, o Options) (*DB, error) {
	db, err := open(ctx, &o)
	if err != nil {
		return nil, fmt.Errorf("helenus: %w", err)
	}
	return db, nil
}

func open(ctx context.Context, o *Options) (*DB, error) {
	cfg, err := o.settings()
	if err != nil {
		return nil, err
	}
	budget, err := instance.Share(cfg, 1)
	if err != nil {
		return nil, err
	}
	log := o.Log
	if log == nil {
		log = slog.New(instance.AtLeast(slog.LevelWarn, slog.Default().Handler()))
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	node, err := instance.Launch(ctx, cfg, &instance.Options{
		Memory: o.Memory, Insecure: o.Insecure, NoAdmin: true,
		Name: func(flag string) string { return options[flag] },
	}, &budget, log)
	if errors.Is(err, vfs.ErrLocked) {
		return nil, fmt.Errorf("%s is in use by another database, in this process or another: %w", cfg.DataDir, vfs.ErrLocked)
	}
	if err != nil {
		return nil, err
	}
	if err = ctx.Err(); err == nil {
		err = node.Accept()
	}
	if err != nil {
		return nil, errors.Join(err, node.Close())
	}
	return &DB{node: node}, nil
}

// settings converts the options to a node's configuration.
func (o *Options) settings() (*config.Config, error) {
	cfg := config.Default()
	if err := cfg.SetByName(o.Settings, fixed); err != nil {
		return nil, err
	}
	switch {
	case o.Memory && o.Dir != "":
		return nil, errors.New("Options has both Dir and Memory: set one of them")
	case !o.Memory && o.Dir == "":
		return nil, errors.New("Options has no Dir: set it, or Memory for data that are gone after Close")
	case !o.Memory:
		dir, err := filepath.Abs(o.Dir)
		if err != nil {
			return nil, err
		}
		cfg.DataDir = dir
	}
	if len(o.EncryptionKeys) > 0 && len(cfg.Keys) > 0 {
		return nil, errors.New("Options has both EncryptionKeys and the setting encryption_at_rest: set one of them")
	}
	for _, text := range o.EncryptionKeys {
		cfg.Keys = append(cfg.Keys, keysource.Source{Plain: text == "plain", Text: text})
	}
	cfg.NativePort = 0
	if o.Address != "" {
		host, port, err := net.SplitHostPort(o.Address)
		if err != nil || host == "" {
			return nil, fmt.Errorf("Options.Address: expected host:port, not %q", o.Address)
		}
		cfg.RPCAddress = host
		if cfg.NativePort, err = strconv.Atoi(port); err != nil {
			return nil, fmt.Errorf("Options.Address: expected a number after the colon, not %q", port)
		}
	}
	return cfg, nil
}

// Reencrypt rewrites the files that have another key than the first of Options.EncryptionKeys, or none. Clients are served meanwhile.
// If it is interrupted, the next Open goes on with it. After its success, the other keys are needed only for snapshots.
func (db *DB) Reencrypt(ctx context.Context) error {
	if err := db.node.Node.Encryption.Reencrypt(ctx); err != nil {
		return fmt.Errorf("helenus: %w", err)
	}
	return nil
}

// Address returns where clients connect, as host:port.
func (db *DB) Address() string { return db.node.Address().String() }

// Close waits up to ten seconds for pending requests, closes client connections, and flushes the data unless Memory is
// set. Later calls wait for the first and return its result.
func (db *DB) Close() error {
	db.once.Do(func() { db.err = errors.Join(db.node.Finish(), db.node.Close()) })
	return db.err
}
