package instance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"runtime"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/planner/access"
	"github.com/helenusdb/helenus/planner/session"
)

// This struct authenticates clients by password, by certificate, or by either.
type logins struct {
	class    string
	roles    *access.Manager
	sessions *session.Handler
	// This field checks passwords. It is nil if clients can log in only with certificates.
	password     *auth.Password
	certificates bool
	log          *slog.Logger
	// failureLines limits the log lines about failed logins, because anybody can cause them.
	failureLines *rate.Limiter
}

// startLogins creates the default role and makes clients log in, if the settings ask for it.
func startLogins(
	ctx context.Context, tasks *sync.WaitGroup, cfg *config.Config, f *Options, roles *access.Manager, sessions *session.Handler, native *nativeTransport,
) error {
	password, certificate := cfg.Logins()
	if !password && !certificate {
		return nil
	}
	native.superuser = cfg.Superuser.Name
	if native.makesFirstRole = !f.NoDefaultRole || cfg.Superuser.Password != ""; native.makesFirstRole {
		done, err := roles.EnsureSuperuser(ctx, native.address.Addr().IsLoopback() || f.Insecure || !password)
		if err != nil {
			return err
		}
		tasks.Go(func() { roles.WarnOfUnusedPassword(ctx) })
		tasks.Go(func() { roles.WarnOfNoRole(ctx) })
		if !done {
			native.log.Info("The default role can't be checked yet: other nodes that hold the roles do not answer")
			tasks.Go(func() { ensureLater(ctx, roles, native.log) })
		}
	}
	if cfg.Protections.AwaitsRoles {
		some, _ := roles.HasRoles(ctx) // after an error, the next start asks again
		cfg.Protections.AwaitsRoles = !some
	}
	tasks.Go(func() { roles.Refresh(ctx) })
	l := &logins{class: cfg.Authenticator, roles: roles, sessions: sessions, certificates: certificate, log: native.log}
	l.failureLines = rate.NewLimiter(rate.Every(3*time.Second), 20)
	if password {
		// bcrypt cannot take turns, so it leaves one processor free.
		l.password = auth.NewPassword(roles.Login, min(cfg.Clients.ParallelLogins, runtime.GOMAXPROCS(0)-1))
	}
	native.options.Auth = l
	return nil
}

// Class implements server.Authenticator.
func (l *logins) Class() string { return "org.apache.cassandra.auth." + l.class }

// Login implements server.Authenticator. A client that shows a certificate cannot fall back to a password.
func (l *logins) Login(c *server.Conn, token []byte) (user string, err error) {
	if chain := c.Certificates(); l.password == nil || l.certificates && len(chain) > 0 {
		user, err = auth.CertificateLogin(chain, l.roles.Identity)
	} else {
		user, err = l.password.Login(c.Context(), token, c.Party(auth.ClaimedRole(token)))
	}
	if err != nil && l.failureLines.Allow() {
		l.log.Warn("A login has failed", slog.Any("client", c.RemoteAddr()), slog.Any("reason", err))
	}
	l.sessions.AuditLogin(c, user, err)
	// The drivers for Python and C++ take any error at this step for final, and never call the node again. After a closed connection they do.
	// Helenus's own tools ask for the error, because a person reads it.
	if errors.Is(err, auth.ErrUnchecked) && c.Options()[wire.OptionLoginErrors] != "1" {
		c.Close()
	}
	return user, err
}

// This method checks a login at the admin endpoint. It returns an error unless the password is correct, and the role is a superuser that
// may connect from the given address.
func (l *logins) superuser(ctx context.Context, role, password string, from netip.Addr) error {
	switch {
	case l.password == nil:
		return errors.New("roles have no passwords on this node")
	case role == "cassandra" && password == "cassandra" && !from.IsLoopback():
		return errors.New("the first password counts on this machine alone")
	}
	user, err := l.password.Login(ctx, []byte("\x00"+role+"\x00"+password), fair.Party{}) // no CQL client shares this party
	if err != nil {
		return err
	}
	superuser, err := l.roles.Superuser(ctx, user)
	if err != nil {
		return err
	}
	if !superuser {
		return fmt.Errorf("%s is not a superuser", user)
	}
	_, err = l.roles.Admit(ctx, user, from)
	return err
}
