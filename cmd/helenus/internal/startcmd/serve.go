package startcmd

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/logqueue"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/firststart"
	"github.com/helenusdb/helenus/cmd/helenus/internal/image"
	"github.com/helenusdb/helenus/cmd/helenus/internal/kafka"
	"github.com/helenusdb/helenus/cmd/helenus/internal/probe"
	"github.com/helenusdb/helenus/cmd/helenus/internal/volume"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/vfs"
)

// WallClock is nil, which stands for the machine's clock. The tests of recorded folders set it, so that their rows never expire.
var WallClock func() time.Time

// Serve runs a node until ctx ends.
func Serve(ctx context.Context, cfg *config.Config, f *Flags, log *slog.Logger) error {
	began := time.Now()
	b, err := instance.Divide(cfg)
	if err != nil {
		return instance.ConfigError{Err: err}
	}
	// In-memory tables can grow without bound, so the garbage collector could not keep a memory limit for them.
	if !f.Memory {
		b.Obey()
		var garbage sync.WaitGroup
		defer garbage.Wait()
		watching, stop := context.WithCancel(ctx)
		defer stop()
		garbage.Go(func() { instance.BoundGarbage(watching) })
		garbage.Go(func() { b.UseHugePages(watching) })
		garbage.Go(func() { b.WatchContainer(watching, log) })
	}
	if f.pidFile != "" {
		switch err := os.WriteFile(f.pidFile, []byte(strconv.Itoa(os.Getpid())), 0o644); {
		case err == nil:
			defer os.Remove(f.pidFile)
		case f.pidFileOptional:
			log.Warn("The file of the process id is not written", slog.Any("reason", err))
		default:
			return fmt.Errorf("file of the process id: %w", err)
		}
	}
	startup, remove, err := startupFiles(f.startupCQL)
	if err != nil {
		return err
	}
	defer remove()
	o := firststart.Options{Dir: f.initDir, First: startup, FS: vfs.OS{}, Stdout: os.Stdout, Stderr: os.Stderr, Log: log}
	if !f.Memory {
		o.DataDir = vfs.Slashed(cfg.DataDir)
	}
	traits := f.image.Traits()
	o.Boot, o.Records, o.Library = firststart.Boot(), f.image != "", traits.InitLibrary
	o.Env = f.image.ScriptVariables(cfg, f.AdminPort)
	o.DefaultRole = traits.HasModel && !f.NoDefaultRole
	opened, err := f.image.PrepareFolder(cfg, &f.Options, log)
	if err != nil {
		return fmt.Errorf("data folder: %w", err)
	}
	start, err := firststart.Prepare(o)
	if err != nil {
		return err
	}
	f.Wall, f.HasInitFiles, f.InImage = WallClock, start.HasFiles(), f.image != ""
	if err := takeFaults(&f.Options); err != nil {
		return err
	}
	f.Kafka = kafka.Connector
	r, err := instance.Launch(ctx, cfg, &f.Options, &b, log)
	if err != nil {
		if f.image != "" {
			err = volume.AdviseImport(ctx, err, cfg)
		}
		return unlessStopped(ctx, err, log)
	}
	defer func() {
		if err := r.Close(); err != nil {
			log.Error("Closing the node", slog.String("error", err.Error()))
		}
		f.image.LeaveFolder(cfg, &f.Options)
	}()
	opened()
	f.image.RememberAddresses(cfg)
	running, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	go func() {
		select {
		case err := <-r.Failed():
			fail(err)
		case <-running.Done():
		}
	}()
	if err := start.Complete(running, r); err != nil {
		if err = unlessStopped(ctx, cmp.Or(context.Cause(running), err), log); err != nil {
			return err
		}
		return r.Finish()
	}
	banner(cfg, f, r.Address(), r.AdminAddress(), r.ConsoleURL(), time.Since(began))
	if traits.ObeysBitnami && cfg.Authenticator == "AllowAllAuthenticator" && !r.Address().Addr().IsLoopback() {
		log.Warn("This node serves without logins: whoever reaches its port can read and change all data. " +
			"Set CASSANDRA_AUTHENTICATOR=PasswordAuthenticator and CASSANDRA_PASSWORD to require a login")
	}
	if f.image != "" {
		hasAddress := image.WatchAddress(cfg)
		ready := func() error {
			// A lost address also makes the node sick, but only this message has the remedy.
			if err := hasAddress(); err != nil && r.Node.HasPeers() {
				return err
			}
			return r.Node.Reporter.Ready()
		}
		if probes, err := probe.Answer(ready); err != nil {
			log.Warn("The image's health check cannot ask this node", slog.String("error", err.Error()))
		} else {
			defer probes.Close()
		}
	}
	if f.manager != nil {
		f.manager.Watch(r.Managed())
		defer f.manager.Watch(nil)
	}
	log.Info("Startup complete")
	if f.ReadyFile != "" {
		if err := cli.WriteReady(f.ReadyFile, r.Address().String()); err != nil {
			return err
		}
	}
	if err := notifyReady(); err != nil {
		log.Warn("The supervisor could not be told that the node is ready", slog.String("error", err.Error()))
	}
	if <-running.Done(); ctx.Err() == nil {
		return context.Cause(running)
	}
	return r.Finish()
}

// unlessStopped returns the error of a start, or nil if the node was asked to stop. A supervisor would take any error for a crash.
func unlessStopped(ctx context.Context, err error, log *slog.Logger) error {
	if ctx.Err() == nil {
		return err
	}
	log.Info("Stopping before the start is complete. The next start goes on from here", slog.Any("reason", err))
	return nil
}

// banner prints in a few lines what was started and how to connect to it.
func banner(cfg *config.Config, f *Flags, native netip.AddrPort, operator, console string, took time.Duration) {
	out := logqueue.New(os.Stdout, instance.NewLogHandler) // the log may have filled the pipe
	data := "in memory, gone when the process ends"
	if !f.Memory {
		data = cfg.DataDir
	}
	login := "none"
	switch password, certificate := cfg.Logins(); {
	case password && certificate:
		login = "certificate or password"
	case certificate:
		login = "certificate"
	case password:
		login = "password"
	case native.Addr().IsLoopback():
		login = "none (this machine only)"
	}
	fmt.Fprintf(out, "Helenus %s (Cassandra %s compatible, CQL %s, protocol v3-v5)   ready in %d ms\n", f.Version, cql.ReleaseVersion, cql.LanguageVersion,
		took.Milliseconds())
	fmt.Fprintf(out, "  CQL   %s      cqlsh %s %d      drivers: local data center %q\n", native, native.Addr(), native.Port(), cfg.DC)
	fmt.Fprintf(out, "  Data  %s      Auth  %s\n", data, login)
	if operator != "" {
		host, port, _ := net.SplitHostPort(operator)
		fmt.Fprintf(out, "  Admin %s      helenus nodetool -h %s -p %s info\n", operator, host, port)
	}
	if at, _ := netip.ParseAddrPort(operator); console != "" && f.image != "" && at.Addr().IsLoopback() {
		fmt.Fprintf(out, "  Web   %s      the console, only inside this container: docs/containers.md shows how to publish it\n", console)
	} else if console != "" {
		fmt.Fprintf(out, "  Web   %s      the console, in a browser\n", console)
	}
	fmt.Fprintf(out, "Stop with Ctrl-C. Next: helenus bench write | helenus --help\n")
}

// startupFiles writes "text", which is the value of CASSANDRA_STARTUP_CQL, to a temporary init file. The file's name sorts before the
// other init files. The results are the file's path and a function that removes the file. If the text is empty, no path is returned.
func startupFiles(text string) (paths []string, remove func(), err error) {
	if text == "" {
		return nil, func() {}, nil
	}
	dir, err := os.MkdirTemp("", "helenus-")
	path := filepath.Join(dir, "!CASSANDRA_STARTUP_CQL.cql")
	if err == nil {
		err = os.WriteFile(path, []byte(text), 0o600)
	}
	return []string{path}, func() { _ = os.RemoveAll(dir) }, err
}
