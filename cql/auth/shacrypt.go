package auth

import (
	"bytes"
	"crypto/sha512"
	"crypto/subtle"

	"github.com/go-crypt/x/crypt"
	"golang.org/x/crypto/bcrypt"
)

// shaRounds is the default cost of SHA-crypt, and the only one that ScyllaDB uses.
const shaRounds = 5000

// maxSHAPassword is the most bytes that the system's crypt library hashes, so no role of ScyllaDB has a longer password. The time of
// SHA-crypt grows with the length.
const maxSHAPassword = 512

// splitSHACrypt takes apart a hash of the form $6$SALT$KEY, which roles have that were imported from ScyllaDB.
func splitSHACrypt(hash []byte) (salt, key []byte, ok bool) {
	const maxSalt, keyLength = 16, 86
	rest, ok := bytes.CutPrefix(hash, []byte("$6$"))
	salt, key, _ = bytes.Cut(rest, []byte("$"))
	return salt, key, ok && len(salt) <= maxSalt && len(key) == keyLength
}

// CanVerify reports whether a login can check a password against a stored hash.
func CanVerify(hash []byte) bool {
	_, _, ok := splitSHACrypt(hash)
	_, err := bcrypt.Cost(hash)
	return ok || err == nil
}

// comparison returns the function that checks a password against a stored hash of bcrypt or SHA-crypt. SHA-crypt is faster, so the
// function then also checks the bcrypt hash "dummy". Otherwise the time of a failed login would tell that the role exists.
func comparison(dummy []byte) func(hash, password []byte) error {
	return func(hash, password []byte) error {
		salt, key, ok := splitSHACrypt(hash)
		if !ok {
			return compareBcrypt(hash, password)
		}
		_ = compareBcrypt(dummy, password) // only its duration matters
		if len(password) > maxSHAPassword || subtle.ConstantTimeCompare(key, crypt.KeySHACrypt(sha512.New, password, salt, shaRounds)) != 1 {
			return bcrypt.ErrMismatchedHashAndPassword
		}
		return nil
	}
}
