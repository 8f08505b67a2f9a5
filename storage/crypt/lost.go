package crypt

import (
	"cmp"
	"errors"
	"fmt"
)

// A running node has the data keys of all of its files in memory. So it can save the files of a key that the operator has lost.

// dataKeys returns the data keys that r has unwrapped. The receiver may be nil.
func (r *Keyring) dataKeys() map[wrappedKey][]byte {
	all := map[wrappedKey][]byte{}
	for w, k := range cmp.Or(r, Reading()).known.Range {
		if secret := k.(*dataKey).secret; secret != nil {
			all[w.(wrappedKey)] = secret
		}
	}
	return all
}

// Remembers reports whether r has a data key in memory that the key of the given name has wrapped. The receiver may be nil.
func (r *Keyring) Remembers(name string) bool {
	for w := range r.dataKeys() {
		if w.name == name {
			return true
		}
	}
	return false
}

// Inherit lets r open the files that the earlier Keyring has opened, even if none of the keys of r does. Call it before r is used.
func (r *Keyring) Inherit(earlier *Keyring) { r.inherited = earlier.dataKeys() }

// Rewrap gives the key of new files to encrypted files by changing only their headers, so it keeps hard links and needs no room. A header
// is one sector, which a power cut leaves either old or new. New files must be encrypted. Files that are gone are skipped.
func (f *FS) Rewrap(names []string) (err error) {
	keys, renewed := f.Keys(), map[wrappedKey]*wrappedKey{}
	for _, name := range names {
		if failed := unlessMissing(f.rewrap(name, keys, renewed)); failed != nil && err == nil {
			err = fmt.Errorf("rewrite the header of %s: %w", name, failed)
		}
	}
	return err
}

// rewrap changes the header of one file. The map "renewed" has the new form of each data key, so that a key service is asked once for it.
func (f *FS) rewrap(name string, keys *Keyring, renewed map[wrappedKey]*wrappedKey) (err error) {
	raw, err := f.FS.Open(name)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, raw.Close()) }()
	h, err := f.header(raw, name)
	if h == nil || !keys.isStale(h) {
		return err
	}
	k, err := keys.unwrap(name, h.wrappedKey)
	if err == nil && renewed[h.wrappedKey] == nil {
		renewed[h.wrappedKey], err = wrap(keys.keys[0], k.secret)
	}
	if err != nil {
		return err
	}
	h.wrappedKey = *renewed[h.wrappedKey]
	keys.known.Store(h.wrappedKey, &dataKey{secret: k.secret, byFirst: true})
	if _, err := raw.WriteAt(h.encode(), 0); err != nil {
		return err
	}
	return raw.Sync()
}
