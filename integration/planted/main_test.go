package main

import "testing"

// TestBugsApply fails when an edit has changed the code that a bug replaces. Otherwise only make planted would notice.
func TestBugsApply(t *testing.T) {
	for _, b := range bugs {
		if _, err := b.source("../.."); err != nil {
			t.Errorf("%s: %v", b.name, err)
		}
	}
}
