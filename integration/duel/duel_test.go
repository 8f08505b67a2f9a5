package main

import (
	"testing"

	"github.com/helenusdb/helenus/integration/oracle"
	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestScripts checks that the judge can parse the scripts, that they have the requested length, and that a seed always
// gives the same script.
func TestScripts(t *testing.T) {
	for seed := range uint64(50) {
		r := recipe{100, 25, seed%2 == 0}
		text := script("o_r", seed, r)
		s, err := oracle.ParseScript("r", text)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if len(s.Steps) < 120 {
			t.Errorf("seed %d has %d statements", seed, len(s.Steps))
		}
		if script("o_r", seed, r) != text {
			t.Errorf("seed %d gives two scripts", seed)
		}
	}
}

// TestNoInternalErrors checks that the server answers every statement and never with an internal error. Half of the
// statements are broken in one place.
func TestNoInternalErrors(t *testing.T) { huntWith(t, recipe{size: 150, wrong: 50}) }

// TestNoInternalErrorsInExtras does the same with user functions, compact tables and masks.
func TestNoInternalErrorsInExtras(t *testing.T) {
	harness.Tier3(t)
	for name, value := range map[string]string{
		"AUTHENTICATOR": "PasswordAuthenticator", "AUTHORIZER": "CassandraAuthorizer", "USER_DEFINED_FUNCTIONS_ENABLED": "true",
		"DYNAMIC_DATA_MASKING_ENABLED": "true", "DROP_COMPACT_STORAGE_ENABLED": "true", "PERMISSIONS_VALIDITY": "0ms",
	} {
		t.Setenv("HELENUS_"+name, value)
	}
	huntWith(t, recipe{size: 150, wrong: 20, extras: true})
}

func huntWith(t *testing.T, r recipe) {
	node, err := start.Server()
	if err != nil {
		t.Fatal(err)
	}
	h, err := hunt(node.Address, 1, 12, r)
	if err != nil {
		t.Error(err)
	}
	for _, s := range h.internal {
		t.Error(s)
	}
	if err := node.Stop(); err != nil {
		t.Error(err)
	}
	if h.statements < 2000 || h.errors < 500 || h.errors > h.statements*9/10 {
		t.Errorf("%d statements with %d errors are no trial", h.statements, h.errors)
	}
}
