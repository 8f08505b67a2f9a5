package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"slices"
)

// maxVerified limits the passwords that are remembered.
const maxVerified = 10_000

// matches reports whether the password fits the given bcrypt hash. After a match it remembers a keyed digest of the password and the hash,
// so that later logins skip the slow bcrypt check. A wrong password always goes through bcrypt. An old password stops working when it is
// changed, because the stored hash changes too.
func (p *Password) matches(hash []byte, password string) bool {
	mac := hmac.New(sha256.New, p.key)
	_, _ = mac.Write(slices.Concat(hash, []byte{0}, []byte(password))) // a hash cannot fail
	digest := [sha256.Size]byte(mac.Sum(nil))
	known := func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.verified[digest]
	}
	if known() {
		return true
	}
	p.slots <- struct{}{}
	defer func() { <-p.slots }()
	// Check again after the wait. A client often logs in on many connections at once, and the password may have been verified for another
	// connection meanwhile.
	if known() {
		return true
	}
	if p.compare(hash, []byte(password)) != nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.verified) >= maxVerified {
		clear(p.verified)
	}
	p.verified[digest] = true
	return true
}
