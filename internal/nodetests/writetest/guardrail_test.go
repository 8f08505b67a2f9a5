package writetest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestGuardrailSeesEachTimestamp gives a timestamp to a write in each possible way.
func TestGuardrailSeesEachTimestamp(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		r := start(t, 1, "authenticator: PasswordAuthenticator\nmaximum_timestamp_fail_threshold: 1d\nminimum_timestamp_fail_threshold: 1d\n")
		r.Run(r.conns[0], "CREATE ROLE app WITH LOGIN = true AND PASSWORD = 'app'")
		app := r.dial(0, client.Options{User: "app", Password: "app"})
		const insert = "INSERT INTO ks.t (k, c) VALUES (0, 0)"
		for _, lead := range []time.Duration{48 * time.Hour, -48 * time.Hour, time.Hour} {
			driver := &clock{unit: time.Microsecond, lead: lead}
			using := fmt.Sprint(" USING TIMESTAMP ", time.Now().Add(lead).UnixMicro(), " ")
			now := fmt.Sprint(" USING TIMESTAMP ", time.Now().UnixMicro(), " ")
			for _, c := range []struct {
				by      *clock
				text    string
				counted bool
			}{
				{driver, insert, true},
				{nil, insert + using, true},
				{driver, "BEGIN BATCH " + insert + " APPLY BATCH", true},
				{driver, "BEGIN BATCH " + insert + now + insert + " APPLY BATCH", true},
				{nil, "BEGIN BATCH" + using + insert + " APPLY BATCH", true},
				{nil, "BEGIN BATCH " + insert + " " + insert + using + "APPLY BATCH", true},
				{driver, insert + now, false},
				{driver, insert + " IF NOT EXISTS", false},
				{driver, "SELECT * FROM ks.t", false},
			} {
				_, err := app.Send(query(c.by, c.text))
				refused := hasCode(err, cql.CodeInvalid) && strings.Contains(err.Error(), "Guardrail")
				if want := c.counted && lead != time.Hour; refused != want || !want && err != nil {
					t.Errorf("%s with the clock %+v and a lead of %v: %v", c.text, c.by, lead, err)
				}
			}
		}
	})
}
