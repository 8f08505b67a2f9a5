package feeds

import (
	"os"
	"testing"

	"github.com/helenusdb/helenus/integration/start"
)

func TestMain(m *testing.M) { os.Exit(start.WithDefaultPorts(m.Run)) }
