package checkup

import (
	"fmt"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
)

// feedsCheck is the name of a check that runs only in a cluster that has change feeds.
const feedsCheck = "feeds"

// lateFeed is the lag from which a feed counts as late.
const lateFeed = time.Minute

// feeds leaves out the reasons and the errors, because they may name the key of a row.
func feeds(c *Cluster) (out []operations.Finding) {
	for _, f := range c.Feeds {
		subject := "The change feed " + f.Name
		switch lag := time.Duration(f.LagMS) * time.Millisecond; {
		case f.State != "running":
			out = append(out, unsafe(subject+" is in the state "+f.State+".", "See why. Then resume the feed, or drop it.", "nodetool feeds"))
		case f.Error != "":
			out = append(out, unsafe(subject+" meets an error.", "Remove the cause. The feed then goes on by itself.", "nodetool feeds"))
		case lag > lateFeed && f.Scans == 0:
			out = append(out, unsafe(fmt.Sprintf("%s is behind by %v.", subject, lag.Round(time.Second)),
				"See that its consumer runs, and that all nodes are up.", "nodetool feeds"))
		}
		if f.Warning != "" {
			out = append(out, unsafe(subject+" warns: "+f.Warning+".", "Do what the warning says. It stays until then.", "nodetool feeds"))
		}
		if f.Unchecked != "" {
			out = append(out, operations.Finding{
				Verdict: operations.Unknown, Problem: subject + " cannot tell whether its topics keep old rows.",
				Fix: "Allow its Kafka user the operation DescribeConfigs on the topics.", Command: "nodetool feeds",
			})
		}
	}
	return out
}
