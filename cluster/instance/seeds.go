package instance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// resolveTime bounds a look-up of the seeds, so that a dead name server does not hold up a start.
	resolveTime = time.Second
	// A new node waits for listenTime before it creates a cluster, in case the members of an existing cluster contact it. Members try a
	// missing member five times a second. They resolve the names of their seeds only once a second, so the node waits for listenTimeByName
	// if a seed is given by name.
	listenTime, listenTimeByName = 500 * time.Millisecond, 1500 * time.Millisecond
)

// seed is an entry of seed_provider.
type seed struct {
	host string
	port uint16
}

// parseSeed reads host or host:port.
func parseSeed(s string, port int) (seed, error) {
	host, text, err := net.SplitHostPort(s)
	if err != nil {
		host = s
	} else if port, err = strconv.Atoi(text); err != nil {
		return seed{}, errors.New("expected host or host:port")
	}
	if port < 0 || port > 65535 {
		return seed{}, fmt.Errorf("port %d is out of range", port)
	}
	return seed{host, uint16(port)}, nil
}

// peerAddress resolves a peer given as host or host:port.
func peerAddress(s string, port int) (netip.AddrPort, error) {
	x, err := parseSeed(s, port)
	if err != nil {
		return netip.AddrPort{}, err
	}
	return Resolve(x.host, int(x.port))
}

// seedList holds the seeds as they are configured, and resolves their names on each use. On a container platform, a name resolves only
// while its node runs, and resolves to another address after each start.
type seedList struct {
	own    netip.AddrPort
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
	log    *slog.Logger
	seeds  atomic.Pointer[[]seed]
	failed sync.Map // the names whose last look-up failed
}

// set replaces the seeds.
func (l *seedList) set(texts []string) error {
	seeds := make([]seed, len(texts))
	for i, s := range texts {
		var err error
		if seeds[i], err = parseSeed(s, int(l.own.Port())); err != nil {
			return fmt.Errorf("seed %q: %w", s, err)
		}
	}
	l.seeds.Store(&seeds)
	return nil
}

// listenTime returns how long the members may take to find a new node that is one of their seeds.
func (l *seedList) listenTime() time.Duration {
	for _, s := range *l.seeds.Load() {
		if _, err := netip.ParseAddr(s.host); err != nil && s.host != "localhost" {
			return listenTimeByName
		}
	}
	return listenTime
}

// Resolve implements cluster.SeedSource.
func (l *seedList) Resolve(ctx context.Context) []netip.AddrPort {
	ctx, cancel := context.WithTimeout(ctx, resolveTime)
	defer cancel()
	seeds := *l.seeds.Load()
	found := make([][]netip.AddrPort, len(seeds))
	var wg sync.WaitGroup
	for i, s := range seeds {
		wg.Go(func() { found[i] = l.addresses(ctx, s) })
	}
	wg.Wait()
	return slices.Concat(found...)
}

// addresses returns the sorted addresses of a seed. If the seed has addresses of the same IP version as this node, only those are
// returned. If the name does not resolve, the result is a single zero address.
func (l *seedList) addresses(ctx context.Context, s seed) (at []netip.AddrPort) {
	if a, err := netip.ParseAddr(s.host); err == nil {
		return []netip.AddrPort{netip.AddrPortFrom(a, s.port)}
	}
	all, err := l.lookup(ctx, "ip", s.host)
	if err != nil || len(all) == 0 {
		if _, before := l.failed.LoadOrStore(s.host, nil); !before {
			l.log.Warn("The name of a seed does not resolve; it is tried again", slog.String("seed", s.host), slog.Any("reason", err))
		}
		return []netip.AddrPort{{}}
	}
	l.failed.Delete(s.host)
	sameFamily := func(a netip.Addr) bool { return a.Unmap().Is4() == l.own.Addr().Is4() }
	for _, a := range all {
		if sameFamily(a) || !slices.ContainsFunc(all, sameFamily) {
			at = append(at, netip.AddrPortFrom(a.Unmap(), s.port))
		}
	}
	slices.SortFunc(at, netip.AddrPort.Compare)
	return at
}
