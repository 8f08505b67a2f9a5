// Package keysource gets the keys of encryption at rest from where the operator keeps them: in a file, behind a command, or in Vault.
package keysource

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/outside"
	"github.com/helenusdb/helenus/cluster/instance/secret"
	"github.com/helenusdb/helenus/internal/redact"
	"github.com/helenusdb/helenus/storage/crypt"
)

// Source is one entry of the setting encryption_at_rest.keys. It has one kind of key, unless Plain is set.
type Source struct {
	// Plain stands for no key. As the first entry it turns encryption off. As a later entry it makes a start accept plain files.
	Plain   bool
	File    string
	Command []string
	Vault   *Vault
	// Text is the content of a key file, which a program that embeds the node has passed.
	Text string
}

// patience is how long a command or a key service may take.
const patience = 30 * time.Second

// Load returns the keys of a node: new files get the first one, and all open old files. The result is nil if there are no keys.
func Load(sources []Source) (*crypt.Keyring, error) {
	keys, err := Keys(sources)
	if err != nil || len(keys) == 0 {
		return nil, err
	}
	if err := sources[slices.IndexFunc(sources, func(s Source) bool { return !s.Plain })].repeats(keys[0]); err != nil {
		return nil, err
	}
	if sources[0].Plain {
		return crypt.Reading(keys...), nil
	}
	ring, err := crypt.Writing(keys[0], keys[1:]...)
	if err == nil {
		ring.AcceptsPlain = slices.ContainsFunc(sources, func(s Source) bool { return s.Plain })
	}
	return ring, err
}

// repeats returns an error unless a command gives the same key a second time. No file may depend on a key before that is shown.
func (s *Source) repeats(first crypt.Key) error {
	if len(s.Command) == 0 {
		return nil
	}
	second, err := s.key()
	if err == nil && !second.Has(first.(*crypt.Secret).Name()) {
		return fmt.Errorf("%s prints another key at each call, so no later start could open the files: make it print the key alone", s.Command[0])
	}
	return err
}

// Keys returns the key of each source that has one.
func Keys(sources []Source) ([]crypt.Key, error) {
	var keys []crypt.Key
	for i, s := range sources {
		if s.Plain {
			continue
		}
		key, err := s.key()
		if err != nil {
			return nil, fmt.Errorf("key %d: %w", i+1, err)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

func (s *Source) key() (crypt.Key, error) {
	if s.Vault != nil {
		return s.Vault.connect()
	}
	text, origin := s.Text, "the given text"
	var err error
	if s.File != "" {
		text, err = ReadFile(s.File)
		origin = s.File
	} else if len(s.Command) > 0 {
		text, err = output(s.Command)
		origin = "the output of " + s.Command[0]
	}
	if err != nil {
		return nil, err
	}
	key, err := crypt.ParseSecret(text)
	if len(s.Command) > 0 { // the command may have printed its service's refusal
		err = outside.Late(err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", origin, err)
	}
	return key, nil
}

// ReadFile returns the text of a key file, after checking that strangers cannot read it.
func ReadFile(name string) (string, error) {
	return secret.Read(name, secret.Kind{Name: "key", MinBytes: 1, Text: true})
}

// Files returns the files from which the sources read secrets.
func Files(sources []Source) (names []string) {
	for _, s := range sources {
		if s.File != "" {
			names = append(names, s.File)
		} else if s.Vault != nil {
			names = append(names, s.Vault.TokenFile)
		}
	}
	return names
}

// output runs a command and returns what it has printed. The error leaves out the command's arguments and output, which may be secret.
func output(command []string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var out, complaint beginning
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = &out, &complaint, time.Second
	err := cmd.Run()
	if ctx.Err() != nil {
		err = fmt.Errorf("it has not ended within %v", patience)
	}
	if err != nil && !errors.Is(err, exec.ErrWaitDelay) {
		return "", outside.Late(fmt.Errorf("%s: %w: %s", command[0], err, redact.Foreign(fmt.Sprintf("%.300s", bytes.TrimSpace(complaint)))))
	}
	return string(out), nil
}

// beginning is a writer that keeps its first secret.MaxBytes bytes, and fails after them.
type beginning []byte

func (b *beginning) Write(p []byte) (int, error) {
	n := min(len(p), secret.MaxBytes-len(*b))
	if *b = append(*b, p[:n]...); n < len(p) {
		return n, fmt.Errorf("it has printed more than %d bytes", secret.MaxBytes)
	}
	return n, nil
}
