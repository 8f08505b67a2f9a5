// Package auth implements client logins, and the names of permissions and resources. Roles are read through an
// interface. Source: org.apache.cassandra.auth.PasswordAuthenticator.
package auth

import (
	"bytes"
	"context"
	"crypto/rand"
	"strings"
	"unicode/utf8"

	"golang.org/x/crypto/bcrypt"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/fair"
)

// Role holds the properties of a role that a login needs.
type Role struct {
	// SaltedHash is a hash that CanVerify accepts, or "" for a role without a password.
	SaltedHash string
	CanLogin   bool
	Superuser  bool
}

// Password implements Cassandra's PasswordAuthenticator: SASL PLAIN with bcrypt hashes. It is safe for concurrent use.
type Password struct {
	// Lookup returns the role that has the given name. The result ok is false if there is no such role. If Lookup returns an error, the
	// login fails.
	Lookup  func(name string) (role Role, ok bool, err error)
	dummy   []byte
	compare func(hash, password []byte) error
	slots   *fair.Queue // limits the concurrent calls of compare

	key          []byte // for the digests in right and wrong
	right, wrong digests
}

// slots limits how many new password hashes are computed at once. Each hash deliberately takes tens of milliseconds of processor time. The
// limit of two keeps most processors free for requests, even if somebody changes a password again and again (CVE-2026-32588).
var slots = make(chan struct{}, 2)

// maxPasswordBytes is the number of bytes that bcrypt uses. Cassandra silently ignores the rest of a longer password. Helenus refuses to set
// such a password, but a role that came from Cassandra may have one.
const maxPasswordBytes = 72

// compareBcrypt checks the part of a password that bcrypt uses against a hash.
func compareBcrypt(hash, password []byte) error {
	return bcrypt.CompareHashAndPassword(hash, password[:min(len(password), maxPasswordBytes)])
}

// NewPassword returns an authenticator that reads roles with the function "lookup". The parameter "parallel" limits how many passwords are
// checked at once.
func NewPassword(lookup func(name string) (Role, bool, error), parallel int) *Password {
	dummy := []byte(dummyHash)
	return &Password{
		Lookup: lookup, dummy: dummy, compare: comparison(dummy), slots: fair.NewQueue(parallel),
		key: []byte(rand.Text()),
	}
}

// dummyHash has the form and the cost of a stored hash, so a check against it takes as long. Its digest is arbitrary, and no login depends
// on the result of that check. To compute a real hash would delay each start by tens of milliseconds.
const dummyHash = "$2a$10$NoRoleHasThisSaltAtAll.AndNoPasswordHasThisDigestEith"

// Hash returns the bcrypt hash of a password, as stored in system_auth.roles. The error is a *cql.Error.
func Hash(password string) (string, error) {
	if len(password) > maxPasswordBytes {
		return "", cql.Invalidf("The password is longer than %d bytes, the most that can be checked", maxPasswordBytes)
	}
	slots <- struct{}{}
	defer func() { <-slots }()
	h, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.DefaultCost)
	if err != nil {
		return "", cql.Serverf("the password cannot be hashed: %s", err)
	}
	return string(h), nil
}

// IsHashOf reports whether a stored hash was made from a password.
func IsHashOf(hash, password string) bool {
	if CheckHash(hash, MaxCost) != nil {
		return false
	}
	slots <- struct{}{}
	defer func() { <-slots }()
	return compareBcrypt([]byte(hash), []byte(password)) == nil
}

const (
	// MaxCost is the highest bcrypt cost of a hash that any role may set. With a higher cost, a login would take more than two seconds of
	// processor time, so a role could hold up the logins of all others.
	MaxCost = 14
	// MaxCassandraCost is the highest cost that Cassandra accepts. Superusers may set it, so that they can copy any role.
	MaxCassandraCost = 30
)

// CheckHash returns an error unless hash is a bcrypt hash as Cassandra creates them, whose cost is at most maxCost.
func CheckHash(hash string, maxCost int) error {
	cost, err := bcrypt.Cost([]byte(hash))
	if err != nil || len(hash) != 60 || !strings.HasPrefix(hash, "$2a$") || cost > MaxCassandraCost {
		return cql.Invalidf("Invalid hashed password value. Please use jBcrypt.")
	}
	if cost > maxCost {
		return cql.Invalidf("Only a superuser can set a hashed password whose cost is above %d", maxCost)
	}
	return nil
}

// Login checks a SASL PLAIN token, [authzid] NUL user NUL password, and returns the role's name. It ignores the
// authorization id. An unknown role takes as much time as a wrong password. Logins wait for a processor in the name of the
// given party. Source:
// PasswordAuthenticator.PlainTextSaslAuthenticator.
func (p *Password) Login(ctx context.Context, token []byte, party fair.Party) (name string, err error) {
	user, password, err := decode(token)
	if err != nil {
		return "", err
	}
	role, ok, err := p.Lookup(user)
	if err != nil {
		return "", unchecked(err)
	}
	hash := []byte(role.SaltedHash)
	if !ok || len(hash) == 0 {
		ok, hash = false, p.dummy
	}
	match, err := p.matches(ctx, party, user, hash, password)
	switch {
	case err != nil:
		return "", unchecked(err)
	case !ok || !match:
		return "", credentials("Provided username " + user + " and/or password are incorrect")
	case !role.CanLogin:
		return "", credentials(user + " is not permitted to log in")
	}
	return user, nil
}

// ClaimedRole returns the name in a token, or "" if the token is malformed.
func ClaimedRole(token []byte) string {
	user, _, _ := decode(token)
	return user
}

// decode splits a token starting from its end, like Cassandra.
func decode(token []byte) (user, password string, err error) {
	if bytes.Count(token, []byte{0}) > 2 {
		return "", "", credentials(`Credential format error: username or password is empty or contains NUL(\0) character`)
	}
	rest := token
	i := bytes.LastIndexByte(rest, 0)
	if i < 0 || i == len(rest)-1 {
		return "", "", credentials("Password must not be null")
	}
	password, rest = string(rest[i+1:]), rest[:i]
	i = bytes.LastIndexByte(rest, 0)
	if i < 0 || i == len(rest)-1 {
		return "", "", credentials("Authentication ID must not be null")
	}
	user = string(rest[i+1:])
	if !utf8.ValidString(user) {
		return "", "", credentials("Provided username and/or password are incorrect")
	}
	return user, password, nil
}

func credentials(text string) *cql.Error { return &cql.Error{Code: cql.CodeCredentials, Message: text} }
