package crypt

import (
	"cmp"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
)

// Key is a key that the operator has. It encrypts only data keys, from which the keys of the files are derived. So it can stay in a key
// service.
type Key interface {
	// Wrap encrypts a data key. The name that it returns goes into the headers of files, and so must not be secret.
	Wrap(dataKey []byte) (name string, wrapped []byte, err error)
	// Has reports whether Wrap may have returned this name.
	Has(name string) bool
	// Unwrap decrypts a data key.
	Unwrap(wrapped []byte) ([]byte, error)
}

// Secret is a Key whose text this process knows.
type Secret struct {
	name string
	aead cipher.AEAD
}

// minSecret is the least number of characters of a key.
const minSecret = 32

// KeyLine returns the key in the text of a key file, which is its only line that is neither empty nor a comment.
func KeyLine(text string) (string, error) {
	var lines []string
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	if len(lines) != 1 || len(lines[0]) < minSecret || strings.ContainsFunc(lines[0], func(r rune) bool { return r <= ' ' || r > '~' }) {
		return "", fmt.Errorf("expected a key, which is one line of at least %d random ASCII characters without blanks: helenus keygen makes one", minSecret)
	}
	return lines[0], nil
}

// ParseSecret returns the Secret in the text of a key file.
func ParseSecret(text string) (*Secret, error) {
	const nameBytes = 8
	line, err := KeyLine(text)
	if err != nil {
		return nil, err
	}
	name, err := hkdf.Key(sha256.New, []byte(line), nil, "helenus key name", nameBytes)
	if err != nil {
		return nil, err
	}
	aead, err := deriveCipher([]byte(line), nil, "helenus key wrapping")
	return &Secret{fmt.Sprintf("key-%x", name), aead}, err
}

// Name returns the name by which files and messages refer to the key.
func (s *Secret) Name() string { return s.name }

// Wrap implements Key.
func (s *Secret) Wrap(dataKey []byte) (string, []byte, error) {
	return s.name, s.aead.Seal(nil, nil, dataKey, nil), nil
}

// Has implements Key.
func (s *Secret) Has(name string) bool { return name == s.name }

// Unwrap implements Key.
func (s *Secret) Unwrap(wrapped []byte) ([]byte, error) { return s.aead.Open(nil, nil, wrapped, nil) }

// KeyError says that the key of a file is not at hand. It deliberately wraps no other error, so that no caller takes the file for damaged
// or missing.
type KeyError struct {
	File, Key string
	// Reason says why a key of that name could not be used. It is empty if no such key was given.
	Reason string
}

// Error implements error.
func (e *KeyError) Error() string {
	if e.Reason == "" {
		return fmt.Sprintf("%s is encrypted with the key %s, which was not given", e.File, e.Key)
	}
	return fmt.Sprintf("%s is encrypted with the key %s, which could not be used: %s", e.File, e.Key, e.Reason)
}

// IsKeyError reports whether an error wraps a *KeyError.
func IsKeyError(err error) bool {
	_, is := errors.AsType[*KeyError](err)
	return is
}

// wrappedKey is a data key as the header of a file has it: encrypted, and with the name of the Key that has encrypted it.
type wrappedKey struct{ name, wrapped string }

// dataKey is the outcome of an attempt to unwrap a data key.
type dataKey struct {
	secret []byte // nil if the attempt has failed
	// byFirst says that the first key of the Keyring has unwrapped it. The name alone does not show that, because the keys of two key
	// services can have the same name.
	byFirst bool
	// lost says that no key has unwrapped it, and that it comes from the memory of an earlier Keyring.
	lost   bool
	reason string
	tried  time.Time
}

// retryAfter is how long a Keyring remembers that a data key could not be unwrapped. Without that, each of thousands of files would wait
// for a key service that is down.
const retryAfter = 5 * time.Second

// Keyring holds the keys of a node. It remembers the data keys that it has unwrapped, so that a key service is asked once for each of
// them. It is safe for concurrent use.
type Keyring struct {
	keys []Key
	// writing is the data key of new files. It is nil if new files are plain.
	writing *wrappedKey
	// AcceptsPlain says that the operator has listed the word plain among the keys. Set it before the Keyring is used.
	AcceptsPlain bool
	// inherited holds the data keys that Inherit has taken over. It does not change once the Keyring is used.
	inherited map[wrappedKey][]byte

	unwrapping sync.Mutex // held while a Key is asked
	known      sync.Map   // from wrappedKey to *dataKey
}

// Reading returns a Keyring that opens the files of the given keys, and leaves new files plain.
func Reading(keys ...Key) *Keyring { return &Keyring{keys: keys} }

// Writing returns a Keyring that opens the files of all given keys. It encrypts new files with a new data key, which the first key wraps.
func Writing(first Key, others ...Key) (*Keyring, error) {
	secret := make([]byte, keySize)
	_, _ = rand.Read(secret) // it never fails
	w, err := wrap(first, secret)
	if err != nil {
		return nil, err
	}
	r := &Keyring{keys: append([]Key{first}, others...), writing: w}
	r.known.Store(*r.writing, &dataKey{secret: secret, byFirst: true})
	return r, nil
}

// wrap encrypts a data key for the headers of files.
func wrap(key Key, secret []byte) (*wrappedKey, error) {
	name, wrapped, err := key.Wrap(secret)
	if err != nil {
		return nil, err
	}
	if room := checksumAt - textsAt; len(name)+len(wrapped) > room {
		return nil, fmt.Errorf("the key %s cannot be used: its name and a data key that it has encrypted take %d bytes, and a file has room for %d",
			name, len(name)+len(wrapped), room)
	}
	// A key service may allow encrypting and refuse decrypting. Without this trial, that would show only at the next start.
	if back, err := key.Unwrap(wrapped); err != nil || string(back) != string(secret) {
		return nil, errors.Join(fmt.Errorf("the key %s does not decrypt what it has encrypted", name), err)
	}
	return &wrappedKey{name, string(wrapped)}, nil
}

// Ephemeral returns a Keyring with a key that exists only in memory. It suits temporary files.
func Ephemeral() (*Keyring, error) {
	key, err := ParseSecret(rand.Text() + rand.Text())
	if err != nil {
		return nil, err
	}
	return Writing(key)
}

// Encrypting returns r if it encrypts new files. Otherwise it returns a Keyring that encrypts them with the first key of r.
func (r *Keyring) Encrypting() (*Keyring, error) {
	if r.writing != nil {
		return r, nil
	}
	return Writing(r.keys[0], r.keys[1:]...)
}

// KeyName returns the name of the key that new files get, or "" if they are plain. The receiver may be nil.
func (r *Keyring) KeyName() string {
	if r == nil || r.writing == nil {
		return ""
	}
	return r.writing.name
}

// DataKeyID identifies the data key that new files get, and is "" if they are plain. Unlike KeyName, it differs between two key services
// whose keys have the same name. The receiver may be nil.
func (r *Keyring) DataKeyID() string {
	if r.KeyName() == "" {
		return ""
	}
	return r.writing.wrapped
}

// Follows returns a *KeyError unless r opens the files that are being written with the earlier Keyring. Either may be nil.
func (r *Keyring) Follows(earlier *Keyring) error {
	if earlier.KeyName() == "" {
		return nil
	}
	_, err := cmp.Or(r, Reading()).unwrap("each new file", *earlier.writing)
	return err
}

// Dropped returns the name of a key that the earlier Keyring can use and r cannot, or "" if there is none. Either may be nil.
func (r *Keyring) Dropped(earlier *Keyring) string {
	for _, key := range cmp.Or(earlier, Reading()).keys {
		if trial, err := Writing(key); err == nil && r.Follows(trial) != nil {
			return trial.KeyName()
		}
	}
	return ""
}

// unwrap returns the data key of the given file, or a *KeyError.
func (r *Keyring) unwrap(file string, w wrappedKey) (*dataKey, error) {
	k := r.recall(w)
	if k == nil {
		k = r.ask(w)
	}
	if k.secret == nil {
		return nil, &KeyError{file, w.name, k.reason}
	}
	return k, nil
}

// recall returns the outcome of an earlier attempt that still counts, or nil.
func (r *Keyring) recall(w wrappedKey) *dataKey {
	known, _ := r.known.Load(w)
	if k, ok := known.(*dataKey); ok && (k.secret != nil || time.Since(k.tried) < retryAfter) {
		return k
	}
	return nil
}

// ask tries each key that has the right name, and remembers the outcome.
func (r *Keyring) ask(w wrappedKey) *dataKey {
	r.unwrapping.Lock()
	defer r.unwrapping.Unlock()
	if k := r.recall(w); k != nil {
		return k
	}
	k := &dataKey{}
	for i, key := range r.keys {
		if !key.Has(w.name) {
			continue
		}
		secret, err := key.Unwrap([]byte(w.wrapped))
		if err == nil && len(secret) != keySize {
			err = fmt.Errorf("it has returned %d bytes instead of %d", len(secret), keySize)
		}
		if err == nil {
			k.secret, k.byFirst = secret, i == 0
			break
		}
		k.reason = strings.TrimPrefix(k.reason+"; "+err.Error(), "; ")
	}
	if k.secret == nil {
		k.secret, k.lost = r.inherited[w]
	}
	k.tried = time.Now()
	r.known.Store(w, k)
	return k
}

// isStale reports whether a file with the header h, which is nil for a plain file, is stored otherwise than a new file would be.
func (r *Keyring) isStale(h *header) bool {
	switch {
	case h == nil:
		return r.KeyName() != ""
	case h.damaged: // a copy would only hide the damage
		return false
	case h.name != r.KeyName():
		return true
	}
	k, err := r.unwrap("", h.wrappedKey)
	return err != nil || !k.byFirst
}
