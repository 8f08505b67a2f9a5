package checkup

import (
	"fmt"
	"strings"

	"github.com/helenusdb/helenus/internal/shellword"
)

// onNewMachine ends the advice to run the result of startCommand.
const onNewMachine = "with an empty data folder, its own addresses and the settings of the others."

// startCommand returns the command that starts a new member of the cluster.
func (c *Cluster) startCommand(dc, rack string) string {
	seeds := addresses(c.answered())
	list := strings.Join(seeds[:min(len(seeds), enough)], ",")
	return fmt.Sprintf("helenus start --seeds %s --dc %s --rack %s", shellword.Quote(list), shellword.Quote(dc), shellword.Quote(rack))
}
