package backup

import (
	"testing"

	"filippo.io/age"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestEncryptedRestoreRecord finds the record that version 0.1.0 has encrypted, until a plain record supersedes it.
func TestEncryptedRestoreRecord(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r, ctx := startRig(t, 1, ""), harness.Context(t)
		key, err := age.GenerateX25519Identity()
		r.must(err)
		store, err := Encrypt(r.newStore(), key.String())
		r.must(err)
		expect := func(want restoreRecord) {
			t.Helper()
			if got, err := recordOf(ctx, store, "cluster"); got != want || err != nil {
				t.Errorf("the record is %+v, want %+v: %v", got, want, err)
			}
		}

		old := restoreRecord{Backup: "monday"}
		r.must(putJSON(ctx, store, "restores/cluster.json", old))
		expect(old)
		for _, record := range []restoreRecord{{Backup: "tuesday"}, {Backup: "tuesday", Done: true}} {
			r.must(record.write(ctx, store, "cluster"))
			expect(record)
		}
	})
}
