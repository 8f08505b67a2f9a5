package nodetool

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
)

// megabit is one megabit in bytes. Stream throughputs are in megabits per second unless an option selects another unit.
const megabit = 125_000

var (
	setStreamOptions = []option{
		{names: []string{"-e", "--entire-sstable-throughput"}, help: "The limit for entire SSTables, in MiB/s"},
		{names: []string{"-m", "--mib"}, help: "The value is in MiB/s, not in megabits/s"},
	}
	getStreamOptions = append([]option{{names: []string{"-d", "--precise-mbit"}, help: "Print megabits/s as a precise number"}}, setStreamOptions...)
)

func getStreamThroughput(interDC bool) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		if len(c.values["-e"])+len(c.values["-m"])+len(c.values["-d"]) > 1 {
			return wrongUse("You cannot use more than one flag with this command")
		}
		r, done, err := ask(ctx, c, admin.GetStreamThroughputVerb,
			admin.StreamThroughput{InterDC: interDC, Entire: c.has("-e")})
		if err != nil || done || r.BytesPerSecond == nil {
			return err
		}
		what, value, bytes := "stream", "unlimited", *r.BytesPerSecond
		if interDC && !c.has("-d") { // as in Cassandra
			what = "inter-datacenter " + what
		}
		if c.has("-e") {
			what = "entire SSTable " + what
		}
		switch {
		case bytes == 0:
		case c.has("-e") || c.has("-m"):
			value = double(float64(bytes)/(1<<20)) + " MiB/s"
		case c.has("-d"):
			value = double(float64(bytes)/megabit) + " Mb/s"
		case bytes%megabit != 0:
			return operations.Failed("Use the -d flag to quiet this error and get the exact throughput in megabits/s")
		default:
			value = fmt.Sprint(bytes/megabit, " Mb/s")
		}
		c.printf("Current %s throughput: %s\n", what, value)
		return nil
	}
}

func setStreamThroughput(interDC bool) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		if len(c.params) != 1 {
			return wrongUse("Required parameters are missing: stream_throughput")
		}
		n, err := strconv.ParseInt(c.params[0], 10, 32)
		if err != nil {
			return wrongUse("stream_throughput: can not convert %q to a int", c.params[0])
		}
		unit := int64(megabit)
		if c.has("-e") || c.has("-m") {
			unit = 1 << 20
		}
		return act(ctx, c, admin.SetStreamThroughputVerb, admin.StreamThroughput{InterDC: interDC, Entire: c.has("-e"), BytesPerSecond: new(n * unit)})
	}
}

// printStreams prints the streaming sessions for nodetool netstats. It adds a line with each session's speed, which Cassandra does not
// print.
func (c *call) printStreams(list []admin.Stream) {
	if len(list) == 0 {
		c.printf("Not sending any streams.\n")
	}
	bytes := func(n int64) string {
		if c.has("-H") {
			return size(n)
		}
		return fmt.Sprint(n, " bytes")
	}
	for _, s := range list {
		doing, done := "Receiving", "received"
		if s.Sending {
			doing, done = "Sending", "sent"
		}
		c.printf("%s %s\n    /%s\n        %s %d files, %s total. Already %s %d files (%.2f%%), %s total (%.2f%%)\n        %s\n", s.Operation, s.ID, s.Peer,
			doing, s.Files, bytes(s.Bytes), done, s.FilesDone, 100*part(s.FilesDone, s.Files), bytes(s.BytesDone), 100*part(s.BytesDone, s.Bytes), pace(&s))
	}
}

func part(done, all int64) float64 { return min(float64(done)/float64(max(all, 1)), 1) }

func pace(s *admin.Stream) string {
	return fmt.Sprintf("%s/s, %v left", size(s.BytesPerSecond), time.Duration(s.SecondsLeft)*time.Second)
}

// withBar wraps a long-running verb, and shows the progress of the node's streaming as a bar while the verb runs. It does so only if the
// output is a terminal.
func withBar(run func(context.Context, *call) error) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		f, _ := c.out.(*os.File)
		if info, err := f.Stat(); err != nil || info.Mode()&os.ModeCharDevice == 0 || c.json {
			return run(ctx, c)
		}
		var output strings.Builder // printed when the bar is gone
		quiet, ended := *c, make(chan error, 1)
		quiet.out = &output
		go func() { ended <- run(ctx, &quiet) }()
		const clearLine = "\r\x1b[K"
		for {
			select {
			case err := <-ended:
				c.printf(clearLine+"%s", &output)
				return err
			case <-time.After(time.Second / 2):
				if r, _, err := ask(ctx, c, admin.NetStatsVerb, admin.Nothing{}); err == nil {
					c.printf(clearLine+"%s", bar(&r))
				}
			}
		}
	}
}

func bar(r *admin.NetStats) string {
	var sum admin.Stream
	for _, s := range r.Streams {
		sum.Bytes, sum.BytesDone = sum.Bytes+s.Bytes, sum.BytesDone+s.BytesDone
		sum.BytesPerSecond, sum.SecondsLeft = sum.BytesPerSecond+s.BytesPerSecond, max(sum.SecondsLeft, s.SecondsLeft)
	}
	if sum.Bytes == 0 {
		return r.Mode + ": waiting for other nodes"
	}
	const width = 20
	return fmt.Sprintf("[%-*s] %s of %s, %s", width, strings.Repeat("#", int(width*part(sum.BytesDone, sum.Bytes))), size(sum.BytesDone), size(sum.Bytes), pace(&sum))
}
