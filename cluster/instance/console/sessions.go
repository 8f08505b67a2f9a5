package console

import (
	"context"
	"crypto/rand"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/internal/ram"
)

const (
	// maxSessions limits the number of sessions. A further login ends the session that has been idle longest.
	maxSessions = 64
	idleTime    = 30 * time.Minute
	// answerTime is how long the console waits for the CQL server. It is only a last resort, because the server has its own timeouts.
	answerTime = 10 * time.Minute
	// keptBytes is the size of the largest answer after which a session keeps its connection. After a larger answer the connection is
	// closed, because it would otherwise hold on to its enlarged buffer.
	keptBytes = 256 << 10
)

var errNoSession = &refusal{http.StatusOK, kindLogin, "The session has ended."}

// A login is a console session: a role that has logged in from one address. The web page refers to the session by a secret key.
type login struct {
	role string
	from netip.Addr
	// This context is cancelled when the session ends, which also stops a running statement.
	life context.Context
	end  context.CancelFunc
	used time.Time // guarded by sessions.mu
	idle *time.Timer

	// This channel serves as a lock for the fields below. The channel holds a value while a call of the console uses those fields.
	turn chan struct{}
	cql  remote.Session
	// account is the memory account of the call that is using this session.
	account ram.Account
	// This is the number of bytes that the current call has read from the connection.
	read int
}

// sessions holds the logins by their keys.
type sessions struct {
	mu   sync.Mutex // guards open
	open map[string]*login
}

func (s *sessions) add(l *login) (key string) {
	key = rand.Text()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open == nil {
		s.open = map[string]*login{}
	}
	if len(s.open) >= maxSessions {
		s.endLocked(slices.MinFunc(slices.Collect(maps.Keys(s.open)), func(a, b string) int { return s.open[a].used.Compare(s.open[b].used) }))
	}
	s.open[key], l.used, l.idle = l, time.Now(), time.AfterFunc(idleTime, func() { s.end(key) })
	return key
}

// find returns the session with the given key. It returns nil if there is none, or if the session was opened from another address.
func (s *sessions) find(key string, from netip.Addr) *login {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l := s.open[key]; l != nil && l.from == from {
		return l
	}
	return nil
}

// touch marks a session as used, which restarts its idle timer.
func (s *sessions) touch(l *login) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l.life.Err() == nil {
		l.used = time.Now()
		l.idle.Reset(idleTime)
	}
}

func (s *sessions) end(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endLocked(key)
}

func (s *sessions) endAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for key := range s.open {
		s.endLocked(key)
	}
}

func (s *sessions) endLocked(key string) {
	if l := s.open[key]; l != nil {
		delete(s.open, key)
		l.idle.Stop()
		l.end()
	}
}

// This method waits until no other call is using the session's connection, and then passes the connection to the callback f.
func (l *login) use(ctx context.Context, account ram.Account, f func(*remote.Session) error) error {
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if l.life.Err() != nil {
		return errNoSession
	}
	l.account, l.read = account, 0
	err := f(&l.cql)
	// Close the connection in two cases. After a large answer, closing frees the connection's buffer. If the call has run out of memory,
	// the rest of the answer is still unread, so the connection cannot be reused.
	if l.read > keptBytes || account.Err() != nil {
		l.cql.Close()
	}
	return err
}

// This type wraps a session's connection, and charges all bytes that it reads to the memory account of the running call.
type metered struct {
	net.Conn
	login   *login
	release func() bool
}

// Read implements net.Conn.
func (m metered) Read(b []byte) (int, error) {
	n, err := charged{m.Conn, &m.login.account}.Read(b)
	m.login.read += n
	return n, err
}

// Close implements net.Conn.
func (m metered) Close() error {
	m.release()
	return m.Conn.Close()
}

type credentials struct {
	Role, Password string
	// Keyspace is the keyspace that the page has used in its previous session, or "".
	Keyspace string
}

type loggedIn struct {
	Key       string `json:"key"`
	Superuser bool   `json:"superuser"`
}

// This method begins a session. The credentials are ignored if the node does not require logins.
func (k *call) login(ctx context.Context, a credentials) (loggedIn, error) {
	if err := k.reach(); err != nil {
		return loggedIn{}, err
	}
	if k.opts.Superuser == nil {
		a.Role, a.Password = "", ""
	}
	connect, from := k.opts.Connect, k.visitor.From
	l := &login{role: a.Role, from: from.Addr(), turn: make(chan struct{}, 1)}
	l.life, l.end = context.WithCancel(context.Background())
	l.cql.Target = remote.Target{
		Client: client.Options{User: a.Role, Password: a.Password, Version: cql.V5, Driver: "Helenus console"}, RequestTimeout: answerTime,
		Connect: func(ctx context.Context) (net.Conn, error) {
			c, err := connect(ctx, from)
			if err != nil {
				return nil, err
			}
			return metered{c, l, context.AfterFunc(l.life, func() { c.Close() })}, nil
		},
	}
	err := l.use(ctx, k.account, func(s *remote.Session) error {
		s.Restore(a.Keyspace)
		_, err := s.Lookup(ctx, "SELECT key FROM system.local")
		return err
	})
	superuser := false
	if err == nil {
		superuser, err = k.isSuperuser(ctx, l)
	}
	if err != nil {
		l.end()
		return loggedIn{}, err
	}
	return loggedIn{k.sessions.add(l), superuser}, nil
}

func (k *call) reach() error {
	if err := k.opts.Reach(k.visitor); err != nil {
		return &refusal{http.StatusOK, operations.KindRefused, err.Error()}
	}
	return nil
}

// This method returns the caller's session. It returns an error if there is none, or if the caller would not be able to connect to the CQL
// port directly.
func (k *call) session() (*login, error) {
	if err := k.reach(); err != nil {
		return nil, err
	}
	if l := k.sessions.find(k.key, k.visitor.From.Addr()); l != nil {
		return l, nil
	}
	return nil, errNoSession
}

// inSession calls f with the caller's connection.
func (k *call) inSession(ctx context.Context, f func(*remote.Session) error) error {
	l, err := k.session()
	if err != nil {
		return err
	}
	k.sessions.touch(l)
	return l.use(ctx, k.account, f)
}

func (k *call) isSuperuser(ctx context.Context, l *login) (bool, error) {
	if k.opts.Superuser == nil {
		return true, nil
	}
	return k.opts.Superuser(ctx, l.role, l.from)
}

// needSuperuser returns an error unless the caller's session belongs to a superuser. It guards the call "checkup". It also guards the
// calls that bypass permissions and masks to show keys and values of all tables.
func (k *call) needSuperuser(ctx context.Context) error {
	l, err := k.session()
	if err != nil {
		return err
	}
	superuser, err := k.isSuperuser(ctx, l)
	if err == nil && !superuser {
		return &refusal{http.StatusOK, operations.KindRefused, "only a superuser sees the checklist, and the keys and statements of others"}
	}
	return err
}
