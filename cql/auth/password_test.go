package auth

import (
	"errors"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/fair"
)

// TestLogin compares the errors for each kind of failed login with those of a live Cassandra.
func TestLogin(t *testing.T) {
	hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	p := NewPassword(func(name string) (Role, bool, error) {
		switch name {
		case "ann":
			return Role{SaltedHash: string(hash), CanLogin: true}, true, nil
		case "locked":
			return Role{SaltedHash: string(hash)}, true, nil
		case "down":
			return Role{}, false, errors.New("no answer")
		}
		return Role{}, false, nil
	}, 1)
	for _, v := range []struct{ token, user, text string }{
		{"\x00ann\x00secret", "ann", ""},
		{"other\x00ann\x00secret", "ann", ""},
		{"\x00ann\x00wrong", "", "Provided username ann and/or password are incorrect"},
		{"\x00nobody\x00secret", "", "Provided username nobody and/or password are incorrect"},
		{"\x00locked\x00secret", "", "locked is not permitted to log in"},
		{"\x00ann\x00", "", "Password must not be null"},
		{"", "", "Password must not be null"},
		{"\x00\x00secret", "", "Authentication ID must not be null"},
		{"ann\x00secret", "", "Authentication ID must not be null"},
		{"\x00ann\x00sec\x00ret", "", `Credential format error: username or password is empty or contains NUL(\0) character`},
		{"\x00down\x00x", "", "Unable to perform authentication: no answer"},
	} {
		user, err := p.Login(t.Context(), []byte(v.token), fair.Party{})
		text := ""
		if e, ok := errors.AsType[*cql.Error](err); ok {
			text = e.Message
			if e.Code != cql.CodeCredentials {
				t.Errorf("%q: code %x", v.token, e.Code)
			}
		}
		if user != v.user || text != v.text {
			t.Errorf("%q: user %q, text %q, want %q, %q", v.token, user, text, v.user, v.text)
		}
	}
}

// TestHashes checks which passwords and hashes are accepted.
func TestHashes(t *testing.T) {
	h, err := Hash("secret")
	if err != nil || CheckHash(h, MaxCost) != nil || bcrypt.CompareHashAndPassword([]byte(h), []byte("secret")) != nil {
		t.Errorf("%q, %v", h, err)
	}
	if _, err := Hash(strings.Repeat("x", maxPasswordBytes+1)); err == nil {
		t.Error("a password is taken that would be cut")
	}
	rest := h[len("$2a$10$"):]
	for _, bad := range []string{"", "x", "$2b$10$" + rest, "$2a$15$" + rest, "$2a$10$" + rest[1:], h + "x"} {
		if CheckHash(bad, MaxCost) == nil {
			t.Errorf("%q is taken as a hash", bad)
		}
	}
}

// TestDummyHashTakesAsLong checks that bcrypt does all its work for an unknown role. It would refuse a malformed hash at once.
func TestDummyHashTakesAsLong(t *testing.T) {
	cost, _ := bcrypt.Cost([]byte(dummyHash))
	err := bcrypt.CompareHashAndPassword([]byte(dummyHash), []byte("secret"))
	if CheckHash(dummyHash, MaxCost) != nil || cost != bcrypt.DefaultCost || !errors.Is(err, bcrypt.ErrMismatchedHashAndPassword) {
		t.Errorf("the hash has the cost %d, and its check gives %v", cost, err)
	}
}

// TestLongCredentials logs in as a role that Cassandra has created with a long name and a long password. Its hash covers 72 bytes.
func TestLongCredentials(t *testing.T) {
	name, password := strings.Repeat("n", 300), strings.Repeat("pä", 40)
	p := NewPassword(func(string) (Role, bool, error) { return Role{SaltedHash: longPasswordHash, CanLogin: true}, true, nil }, 1)
	for tried, right := range map[string]bool{password: true, password[:maxPasswordBytes]: true, password[:maxPasswordBytes-3]: false, "x" + password: false} {
		user, err := p.Login(t.Context(), []byte("\x00"+name+"\x00"+tried), fair.Party{})
		if (err == nil && user == name) != right || IsHashOf(longPasswordHash, tried) != right {
			t.Errorf("the password of %d bytes gets: %v", len(tried), err)
		}
	}
}

// longPasswordHash comes from jBCrypt, the library that Cassandra uses.
const longPasswordHash = "$2a$04$UZRC2av9IJvdi0JIAqo8E..N13FOliFAJI1W924PYn8MbL5daaM2C"
