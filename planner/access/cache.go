package access

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/internal/wake"
)

// cache keeps what was read from system_auth, by name. A hit takes no lock. It is safe for concurrent use. Source:
// org.apache.cassandra.auth.AuthCache.
type cache[V any] struct {
	// load reads the entry for a name, and returns nil if none exists. A nil result is not cached. Otherwise any client could fill the
	// cache by trying arbitrary names.
	load   func(ctx context.Context, name string) (*V, error)
	policy atomic.Pointer[auth.CachePolicy]
	// wake is signalled to request a call of the method refresh.
	wake chan<- struct{}

	entries sync.Map // maps a name to its *entry[V]
	loading singleflight.Group
	mu      sync.Mutex // serialises changes of entries, and guards size
	size    int
	// epoch counts the invalidations. The result of a read that began before an invalidation is not cached.
	epoch atomic.Int64
	// gaveUp maps a name to the time.Time at which getOrStale last waited for its entry in vain.
	gaveUp sync.Map
}

type entry[V any] struct {
	value *V
	read  time.Time
	// This flag marks an entry that should be reloaded. The flag is set when the entry is used after it has become older than the update
	// interval.
	wanted atomic.Bool
}

func newCache[V any](p auth.CachePolicy, wake chan<- struct{}, load func(context.Context, string) (*V, error)) *cache[V] {
	c := &cache[V]{load: load, wake: wake}
	c.policy.Store(&p)
	return c
}

func (c *cache[V]) get(ctx context.Context, name string) (*V, error) {
	p := c.policy.Load()
	if p.Validity == 0 || p.MaxEntries == 0 {
		return c.load(ctx, name)
	}
	if e := c.peek(name); e != nil {
		if age := time.Since(e.read); age < p.Validity {
			if p.UpdateInterval > 0 && age >= p.UpdateInterval && !e.wanted.Swap(true) {
				wake.Up(c.wake)
			}
			return e.value, nil
		}
	}
	return c.reload(context.WithoutCancel(ctx), name)
}

// peek returns the cached entry for a name, even if it has expired. It returns nil if there is none.
func (c *cache[V]) peek(name string) *entry[V] {
	found, _ := c.entries.Load(name)
	e, _ := found.(*entry[V])
	return e
}

// getOrStale waits for a read at most for stalePatience. If that was in vain, it starts no read of that entry for stalePause.
const stalePatience, stalePause = 200 * time.Millisecond, 5 * time.Second

// getOrStale is like get, for callers that must go on while system_auth is slow or unavailable. It then returns the expired entry, or nil
// if there is none. If the parameter "early" is true, an entry that is used in the last quarter of its validity is reloaded in the
// background, so that a busy client never waits.
func (c *cache[V]) getOrStale(name string, early bool) *V {
	var stale *V
	if e := c.peek(name); e != nil {
		p := c.policy.Load()
		if age := time.Since(e.read); age < p.Validity {
			due := early && age >= p.Validity-p.Validity/4 || p.UpdateInterval > 0 && age >= p.UpdateInterval
			if due && !e.wanted.Swap(true) {
				wake.Up(c.wake)
			}
			return e.value
		}
		stale = e.value
	}
	return cmp.Or(c.getSoon(name), stale)
}

// getSoon reads an entry, and returns nil if the read fails or is slow. A slow read goes on until the node's read timeout, and still fills
// the cache.
func (c *cache[V]) getSoon(name string) *V {
	if at, ok := c.gaveUp.Load(name); ok && time.Since(at.(time.Time)) < stalePause {
		return nil
	}
	done := make(chan *V, 1)
	go func() {
		defer close(done)
		if v, err := c.get(context.Background(), name); err == nil {
			c.gaveUp.Delete(name)
			done <- v
		}
	}()
	select {
	case v, ok := <-done:
		if ok {
			return v
		}
	case <-time.After(stalePatience):
	}
	c.gaveUp.Store(name, time.Now())
	return nil
}

// reload reads an entry. Callers within the same second share the read. Later ones do not, because that read may hang on a sick disk.
func (c *cache[V]) reload(ctx context.Context, name string) (*V, error) {
	epoch := c.epoch.Load()
	v, err, _ := c.loading.Do(fmt.Sprint(epoch, "/", time.Now().Unix(), "/", name), func() (any, error) {
		began := time.Now()
		v, err := c.load(ctx, name)
		c.mu.Lock()
		defer c.mu.Unlock()
		if err != nil || c.epoch.Load() != epoch {
			return v, err
		}
		if newer, ok := c.entries.Load(name); ok && newer.(*entry[V]).read.After(began) {
			return v, nil
		}
		if v == nil {
			c.remove(name)
		} else if _, replaced := c.entries.Swap(name, &entry[V]{value: v, read: began}); !replaced {
			c.size++
		}
		for other := range c.entries.Range {
			if c.size <= c.policy.Load().MaxEntries {
				break
			}
			if other != name {
				c.remove(other)
			}
		}
		return v, nil
	})
	return v.(*V), err
}

func (c *cache[V]) remove(name any) {
	if _, ok := c.entries.LoadAndDelete(name); ok {
		c.size--
	}
}

// refresh reloads the entries that are due. It returns how long to wait before the next call. A result of 0 means to wait for a signal on
// c.wake instead. An entry that cannot be reloaded stays in the cache until it expires.
func (c *cache[V]) refresh(ctx context.Context) time.Duration {
	p := c.policy.Load()
	interval := cmp.Or(p.UpdateInterval, p.Validity)
	for name, found := range c.entries.Range {
		e := found.(*entry[V])
		if ctx.Err() == nil && (e.wanted.Load() || p.ActiveUpdate && time.Since(e.read) >= interval/2) {
			_, _ = c.reload(ctx, name.(string))
		}
	}
	if !p.ActiveUpdate {
		return 0
	}
	return interval / 4
}

// invalidate removes the entries with the given names. If no name is given, it removes all entries.
func (c *cache[V]) invalidate(names ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.epoch.Add(1)
	c.gaveUp.Clear()
	for name := range c.entries.Range {
		if len(names) == 0 || slices.Contains(names, name.(string)) {
			c.remove(name)
		}
	}
}

// This method changes system_auth and updates the cache in place, so that the entries need not be read again. The callback "change" writes
// to system_auth, and the callback "edit" is then applied to each cached entry. If the write fails, the method clears the cache instead.
// It also clears the cache if another change or an invalidation ran concurrently, because the order of the two is then unknown.
func (c *cache[V]) amend(change func() error, edit func(V) V) error {
	epoch := c.epoch.Load()
	err := change()
	c.mu.Lock()
	defer c.mu.Unlock()
	alone := c.epoch.Add(1) == epoch+1
	for name, found := range c.entries.Range {
		if e := found.(*entry[V]); alone && err == nil {
			c.entries.Store(name, &entry[V]{value: new(edit(*e.value)), read: e.read})
		} else {
			c.remove(name)
		}
	}
	return err
}

// keys returns the names of the valid entries.
func (c *cache[V]) keys() (names []string) {
	for name, e := range c.entries.Range {
		if time.Since(e.(*entry[V]).read) < c.policy.Load().Validity {
			names = append(names, name.(string))
		}
	}
	return names
}

func (c *cache[V]) currentPolicy() auth.CachePolicy { return *c.policy.Load() }

func (c *cache[V]) setPolicy(p auth.CachePolicy) {
	c.policy.Store(&p)
	c.invalidate()
	wake.Up(c.wake)
}
