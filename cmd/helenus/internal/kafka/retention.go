package kafka

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/helenusdb/helenus/cluster/feed"
)

// A connection looks at the settings of its topics every reviewEvery, and waits for the answer for reviewTime.
const reviewEvery, reviewTime = 30 * time.Second, 5 * time.Second

// review renews the connection's remarks if they are old. It never fails, because a feed can write to topics whose settings it cannot see.
func (c *connection) review(ctx context.Context) {
	if time.Since(c.reviewed) < reviewEvery {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, reviewTime)
	defer cancel()
	c.files.Read()
	remarks := feed.Remarks{Warnings: []string{c.files.Warning()}}
	forgetful, err := c.forgetfulTopics(ctx)
	if err != nil {
		remarks.Unchecked = fmt.Sprintf("The feed cannot tell whether its topics keep old rows: %v", err)
	}
	const mostNamed = 5
	if more := len(forgetful) - mostNamed; more > 0 {
		forgetful = append(forgetful[:mostNamed], fmt.Sprint("and ", more, " more"))
	}
	if forgetful != nil {
		remarks.Warnings = append(remarks.Warnings, fmt.Sprintf("Kafka removes rows that have not changed for a while from %s. "+
			"Set cleanup.policy=compact there, and run ALTER CHANGEFEED %s RESCAN", strings.Join(forgetful, ", "), c.target.Feed))
	}
	c.reviewed = time.Now()
	c.remarks.Store(&remarks)
}

// forgetfulTopics describes each topic of rows that has a retention limit. The error tells of a topic whose settings are not known.
func (c *connection) forgetfulTopics(ctx context.Context) (found []string, err error) {
	const policy, age, size = "cleanup.policy", "retention.ms", "retention.bytes"
	r := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range c.target.Topics[1:] { // old marks are of no use
		r.Resources = append(r.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: c.topics[name].name, ConfigNames: []string{policy, age, size},
		})
	}
	described, err := r.RequestWith(ctx, c.client)
	if err != nil {
		return nil, during(err, "DescribeConfigs of the topics")
	}
	for _, t := range described.Resources {
		err = cmp.Or(err, during(brokerError(t.ErrorCode, t.ErrorMessage), "DescribeConfigs of the topic %s", t.ResourceName))
		deletes, limits := false, []string(nil)
		for _, x := range t.Configs {
			if value := *cmp.Or(x.Value, new("-1")); x.Name == policy {
				deletes = strings.Contains(value, "delete")
			} else if (x.Name == age || x.Name == size) && !strings.HasPrefix(value, "-") {
				limits = append(limits, x.Name+"="+value)
			}
		}
		if deletes && limits != nil {
			found = append(found, fmt.Sprintf("the topic %s (%s)", t.ResourceName, strings.Join(limits, ", ")))
		}
	}
	slices.Sort(found)
	return found, err
}
