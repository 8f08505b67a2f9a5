package auth

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/internal/fair"
)

// maxVerified limits the passwords that are remembered.
const maxVerified = 10_000

// digests remembers keyed digests of logins. It is safe for concurrent use.
type digests struct {
	mu  sync.Mutex // guards set
	set map[[sha256.Size]byte]bool
}

func (d *digests) has(digest [sha256.Size]byte) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.set[digest]
}

func (d *digests) add(digest [sha256.Size]byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.set == nil || len(d.set) >= maxVerified {
		d.set = map[[sha256.Size]byte]bool{}
	}
	d.set[digest] = true
}

// matches reports whether the password fits the given bcrypt hash. It remembers the result, so that a repeated login skips the slow bcrypt
// check. Each new guess still goes through bcrypt. A change of the password changes the stored hash, so earlier results no longer apply.
func (p *Password) matches(ctx context.Context, party fair.Party, user string, hash []byte, password string) (bool, error) {
	// The digest includes the name, because all unknown roles share one hash. A quick refusal would otherwise show that a role is unknown.
	mac := hmac.New(sha256.New, p.key)
	_, _ = mac.Write(slices.Concat([]byte(user), []byte{0}, hash, []byte{0}, []byte(password))) // a hash cannot fail
	digest := [sha256.Size]byte(mac.Sum(nil))
	if right := p.right.has(digest); right || p.wrong.has(digest) {
		return right, nil
	}
	if err := p.slots.Enter(ctx, party, time.Millisecond); err != nil {
		return false, err
	}
	defer p.slots.Leave()
	// A client often logs in on many connections at once, so the password may have been checked during the wait.
	if right := p.right.has(digest); right || p.wrong.has(digest) {
		return right, nil
	}
	if p.compare(hash, []byte(password)) != nil {
		p.wrong.add(digest)
		return false, nil
	}
	p.right.add(digest)
	return true, nil
}
