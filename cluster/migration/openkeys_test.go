package migration

import (
	"errors"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
)

// TestKeyStaysOpen goes through all that must keep a key from closing.
func TestKeyStaysOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sc := scope{table: &schema.Table{}, key: []byte{1}}
		o := &openKeys{limit: sizeOf(sc.id()), random: rand.Uint64}
		if !o.add(sc, reason{serial: cql.LocalSerial, inFlight: inFlightTime}) || o.add(scope{table: sc.table, key: []byte{2}}, reason{}) {
			t.Fatal("there is room for exactly one key")
		}
		if o.due(true, false) != nil {
			t.Fatal("the key is compared while its write may be on its way")
		}
		for i, reconcile := range []func() (uint64, error){
			func() (uint64, error) { return 0, errors.New("down") },
			func() (uint64, error) { return 7, nil },
			func() (uint64, error) { return 7, errDisputed },
			func() (uint64, error) { o.add(sc, reason{}); return 0, nil },
			func() (uint64, error) { return 0, nil },
		} {
			time.Sleep(inFlightTime)
			due := o.due(true, false)
			if len(due) != 1 || o.due(true, false) != nil {
				t.Fatalf("before mend %d, %d keys are due, or one is handed out twice", i, len(due))
			}
			o.reconcile(due[0], func(k openKey) (uint64, error) {
				if (k.serial != 0) != (i < 2) {
					t.Errorf("mend %d reads at %v first", i, k.serial)
				}
				return reconcile()
			})
		}
		if !o.empty() || o.bytes != 0 {
			t.Errorf("%d bytes are left", o.bytes)
		}
	})
}
