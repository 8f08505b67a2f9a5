package backupcmd

import (
	"cmp"
	"errors"
	"fmt"
	"os/signal"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/connect"
	"github.com/helenusdb/helenus/internal/progressbar"
)

// refuseFlagsOfBackups returns an error if a flag was given that has no meaning with --at.
func refuseFlagsOfBackups(cmd *cobra.Command) (err error) {
	var access cobra.Command
	new(connect.ClusterFlags).AddAccess(&access)
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if access.Flags().Lookup(f.Name) == nil && !slices.Contains([]string{"at", "table", "as"}, f.Name) {
			err = fmt.Errorf("--%s does not go with --at", f.Name)
		}
	})
	return err
}

// addAt gives helenus restore the flag --at, with which it takes a table from the undo windows of the nodes, and needs no store.
func addAt(cmd *cobra.Command, f *connect.ClusterFlags, excerpt func() (*backup.Excerpt, error)) {
	at := cmd.Flags().String("at", "", `copy the --table as it was at this time, such as 2027-01-04T10:00:00Z or "10m ago"; needs --as and undo_window, and no STORE`)
	storeArgs, fromStore := cmd.Args, cmd.RunE
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("at") {
			return storeArgs(cmd, args)
		}
		if len(args) > 0 {
			return fmt.Errorf("--at takes no STORE, but %q is given. A time with spaces needs quotes", args[0])
		}
		return nil
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("at") {
			return fromStore(cmd, args)
		}
		if err := refuseFlagsOfBackups(cmd); err != nil {
			return cli.Usage(cmd, err)
		}
		if !cmd.Flags().Changed("table") || !cmd.Flags().Changed("as") {
			return cli.Usage(cmd, errors.New("--at needs --table and --as"))
		}
		e, badNames := excerpt()
		when, badTime := parseAt(*at, time.Now())
		if err := cmp.Or(badNames, badTime); err != nil {
			return cli.Usage(cmd, err)
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		f.SkipDown = true
		c, err := f.Connect(ctx, cmd)
		if err != nil {
			return err
		}
		bar := progressbar.New(cmd.OutOrStdout(), progressbar.Bytes)
		defer bar.Close()
		return backup.RestorePast(ctx, c, *e, when, &backup.Report{Out: bar})
	}
}

var (
	// clockTime matches an optional date, a time of day, and whatever follows as its zone.
	clockTime = regexp.MustCompile(`^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)? ?(.*)$`)
	// wordyAge matches an age such as "10 minutes".
	wordyAge = regexp.MustCompile(`^(\d{1,6}) ?(s|sec|second|m|min|minute|h|hour|d|day)s?$`)
)

// writeTimeDigits is the length of a result of WRITETIME, which is in microseconds.
const writeTimeDigits = 16

// parseAt reads the value of --at. It refuses a time without a zone, because the nodes, their logs and the user's machine often have
// different ones. The zone of "now" is only used for advice.
func parseAt(text string, now time.Time) (time.Time, error) {
	text = strings.TrimSpace(text)
	if age, relative := strings.CutSuffix(strings.ToLower(text), "ago"); relative {
		if d, ok := parseAge(strings.TrimSpace(age)); ok {
			return now.Add(-d).Truncate(time.Second), nil
		}
	}
	if micros, err := strconv.ParseInt(text, 10, 64); err == nil && len(text) == writeTimeDigits {
		return time.UnixMicro(micros), nil
	}
	parts := clockTime.FindStringSubmatch(strings.ToUpper(text))
	unreadable := fmt.Errorf(`--at %q is no time such as 2027-01-04T10:00:00Z, "10:00 UTC" or "10m ago"`, text)
	if parts == nil {
		return time.Time{}, unreadable
	}
	zone, known := parseZone(parts[4])
	if !known {
		return time.Time{}, fmt.Errorf("--at %q is ambiguous: end it with Z for UTC, or with an offset. This machine has %s", text, now.Format("-07:00"))
	}
	date := cmp.Or(parts[1], now.In(zone).Format(time.DateOnly))
	t, err := time.ParseInLocation(time.DateTime, date+" "+parts[2]+cmp.Or(parts[3], ":00"), zone)
	if err != nil {
		return time.Time{}, unreadable
	}
	if parts[1] == "" && t.After(now) {
		return time.Time{}, fmt.Errorf("--at %q is ambiguous, because that time has not come today: give the date too", text)
	}
	return t, nil
}

func parseAge(text string) (d time.Duration, ok bool) {
	if d, err := time.ParseDuration(text); err == nil {
		return d, d >= 0
	}
	parts := wordyAge.FindStringSubmatch(text)
	if parts == nil {
		return 0, false
	}
	n, _ := strconv.Atoi(parts[1]) // the pattern allows only a few digits
	unit := map[byte]time.Duration{'s': time.Second, 'm': time.Minute, 'h': time.Hour, 'd': 24 * time.Hour}[parts[2][0]]
	d = time.Duration(n) * unit
	return d, d/unit == time.Duration(n)
}

// parseZone reads UTC or an offset. Abbreviations such as CST stand for several zones.
func parseZone(text string) (zone *time.Location, ok bool) {
	if text == "UTC" || text == "GMT" {
		return time.UTC, true
	}
	for _, layout := range []string{"Z07:00", "Z0700", "Z07"} {
		if t, err := time.ParseInLocation(layout, text, time.UTC); err == nil {
			return t.Location(), true
		}
	}
	return nil, false
}
