package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// runConfig is the part of an image's configuration that says how to run the image.
type runConfig struct {
	Env, Entrypoint, Cmd  []string
	ExposedPorts, Volumes map[string]struct{}
	Labels                map[string]string
	Healthcheck           struct {
		Test                           []string
		Interval, Timeout, StartPeriod time.Duration
		Retries                        int
	}
}

// lastStage returns the configuration that the last stage of a Dockerfile sets. It knows only the instructions of the small image, and
// refuses others, so that the archive of a release cannot silently differ from what Docker builds.
func lastStage(dockerfile string) (*runConfig, error) {
	c := &runConfig{ExposedPorts: map[string]struct{}{}, Volumes: map[string]struct{}{}, Labels: map[string]string{}}
	stage := dockerfile[strings.LastIndex(dockerfile, "\nFROM ")+1:]
	for line := range strings.Lines(strings.ReplaceAll(stage, "\\\n", "")) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' || line == "FROM scratch AS small" || line == "COPY --from=build /roots/small /" {
			continue
		}
		instruction, rest, _ := strings.Cut(line, " ")
		if err := c.apply(instruction, rest); err != nil {
			return nil, fmt.Errorf("the Dockerfile's line %q: %w", line, err)
		}
	}
	return c, nil
}

var label = regexp.MustCompile(`(\S+)="([^"]*)"`)

func (c *runConfig) apply(instruction, rest string) error {
	switch instruction {
	case "ENV":
		c.Env = append(c.Env, strings.Fields(rest)...)
	case "LABEL":
		for _, m := range label.FindAllStringSubmatch(rest, -1) {
			c.Labels[m[1]] = m[2]
		}
	case "EXPOSE":
		for port := range strings.FieldsSeq(rest) {
			c.ExposedPorts[port+"/tcp"] = struct{}{}
		}
	case "VOLUME":
		c.Volumes[rest] = struct{}{}
	case "ENTRYPOINT":
		return json.Unmarshal([]byte(rest), &c.Entrypoint)
	case "CMD":
		return json.Unmarshal([]byte(rest), &c.Cmd)
	case "HEALTHCHECK":
		options, test, _ := strings.Cut(rest, "CMD [")
		h, flags := &c.Healthcheck, flag.NewFlagSet(instruction, flag.ContinueOnError)
		flags.DurationVar(&h.Interval, "interval", 0, "")
		flags.DurationVar(&h.Timeout, "timeout", 0, "")
		flags.DurationVar(&h.StartPeriod, "start-period", 0, "")
		flags.IntVar(&h.Retries, "retries", 0, "")
		return errors.Join(flags.Parse(strings.Fields(options)), json.Unmarshal([]byte(`["CMD", `+test), &h.Test))
	default:
		return errors.New("a release cannot carry out this instruction")
	}
	return nil
}
