package abuse

import (
	"os"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

const codeFunctionFailure = 0x1400

// TestHarmfulFunctions calls functions that never end well, one call after the other, for ABUSE_SECONDS (1) each. Each call must fail
// within its bound. As in TestCampaign, ABUSE_STRICT also holds the p99 latency of a well-behaved client against that
// on a second node.
func TestHarmfulFunctions(t *testing.T) {
	harness.Tier3(t)
	t.Setenv("HELENUS_USER_DEFINED_FUNCTIONS_ENABLED", "true")
	bodies := []string{`for (;;) { }`, `for (;;) s += s;`, `return "" + new int[1 << 30];`, `return "" + s.repeat(60).matches("(.*){1,30}b");`}
	var clients [2]*goodClient
	for i := range clients {
		n, err := start.Helenus()
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := n.Stop(); err != nil {
				t.Error(err)
			}
		}()
		prepareCampaign(t, n.Address)
		clients[i] = startGood(n.Address, goodRate, len(bodies))
	}
	harmed, spared := clients[0], clients[1]
	p := open(t, harmed.addr, form{v: 4})
	for phase, body := range bodies {
		create := "CREATE OR REPLACE FUNCTION camp.f (s text) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS $$ " + body + " $$"
		if e := call(t, p, 1, opQuery, query(4, create)); e.op != opResult {
			t.Fatal(e)
		}
		harmed.phase.Store(int32(phase))
		spared.phase.Store(int32(phase))
		for end := time.Now().Add(time.Duration(setting(t, "ABUSE_SECONDS", 1)) * time.Second); time.Now().Before(end); {
			e := call(t, p, 1, opQuery, query(4, "UPDATE camp.bad SET s = f('a') WHERE k = 0 AND c = 0"))
			if code, _ := e.failure(); code != codeFunctionFailure {
				t.Fatalf("%s: %s", body, e)
			}
		}
	}
	for _, err := range append(harmed.end(), spared.end()...) {
		t.Error(err)
	}
	for phase, body := range bodies {
		got, usual := quantile(harmed.samples[phase], .99), quantile(spared.samples[phase], .99)
		t.Logf("%s: p99 %v, on the other node %v", body, got, usual)
		if os.Getenv("ABUSE_STRICT") != "" && float64(got) > maxP99Ratio*float64(usual) {
			t.Errorf("%s: other clients wait too long", body)
		}
	}
}
