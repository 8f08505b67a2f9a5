package viewcheck_test

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/internal/harness"
)

// bytesRead returns how many bytes the process has read from files. A bubble has no sockets.
func (c cluster) bytesRead() (bytes int64) {
	text, err := os.ReadFile("/proc/self/io")
	c.must(err)
	_, err = fmt.Sscanf(string(text), "rchar: %d", &bytes)
	c.must(err)
	return bytes
}

// TestCheckCostsHalfARepair compares the check of a right view with a full repair of the view and its table, on three equal replicas.
func TestCheckCostsHalfARepair(t *testing.T) {
	harness.Tier3(t)
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 3, 3, "auto_repair: false\ncommitlog_sync: periodic", func(o *localring.Options) { o.Dir = t.TempDir() })
		conn := c.dial(0)
		for batch := range harness.Count(t, "ROWS", 300_000) / 20 {
			var text strings.Builder
			for k := busyKeys + 20*batch; k < busyKeys+20*(batch+1); k++ {
				fmt.Fprintf(&text, "INSERT INTO ks.t (k, v, w, s) VALUES (%d, %d, %[1]d, {%[1]d, 1}); ", k, k/10)
			}
			c.Run(conn, "BEGIN UNLOGGED BATCH "+text.String()+"APPLY BATCH")
		}
		time.Sleep(time.Second)
		for i := range c.Nodes {
			c.Tool(i, "flush")
			c.Tool(i, "compact ks")
		}
		measure := func(command string) (least time.Duration, bytes int64) {
			for round := range 3 {
				runtime.GC()
				before, read := metrics.ProcessorTime(), c.bytesRead()
				c.Tool(0, command)
				if took := metrics.ProcessorTime() - before; round == 0 || took < least {
					least = took
				}
				bytes = max(bytes, c.bytesRead()-read)
			}
			t.Logf("%s takes %v of processor time, and reads %d bytes", command, least, bytes)
			return least, bytes
		}
		checkTime, checkBytes := measure("checkviews ks")
		if repairTime, repairBytes := measure("repair --full ks"); 2*checkTime > repairTime || 2*checkBytes > repairBytes {
			t.Error("the check costs more than half of the repair")
		}
	})
}
