package cli

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
)

const day = 24 * time.Hour

// durationFlag is the value of every flag that accepts a length of time. Unlike pflag's own type, it accepts days.
type durationFlag time.Duration

func durationVar(f *pflag.FlagSet, d *time.Duration, name string, standard time.Duration, usage string) {
	*d = standard
	f.Var((*durationFlag)(d), name, usage+"; units: d, h, m, s")
}

func (d *durationFlag) Set(text string) error {
	parsed, err := parseDuration(text)
	if err != nil {
		return err
	}
	*d = durationFlag(parsed)
	return nil
}

func (d *durationFlag) Type() string { return "duration" }

// String returns "0" for a zero duration: pflag then shows no default in the help.
func (d *durationFlag) String() string {
	if *d == 0 {
		return "0"
	}
	return time.Duration(*d).String()
}

// parseDuration parses whole days, a duration as time.ParseDuration accepts it, or both, such as 1d12h.
func parseDuration(text string) (time.Duration, error) {
	invalid := errors.New("not a duration; use numbers with the units d, h, m or s, such as 30d, 12h or 1m30s")
	days, rest, found := strings.Cut(text, "d")
	if !found {
		days, rest = "0", text
	}
	n, err := strconv.ParseUint(days, 10, 16) // 65535 days fit into a time.Duration
	if err != nil {
		return 0, invalid
	}
	if found && rest == "" {
		return time.Duration(n) * day, nil
	}
	d, err := time.ParseDuration(rest)
	if err != nil || found && (d < 0 || d >= day) {
		return 0, invalid
	}
	return time.Duration(n)*day + d, nil
}

// formatDuration returns whole days, hours or minutes as people write them, such as 30d.
func formatDuration(d time.Duration) string {
	for _, unit := range []struct {
		length time.Duration
		letter string
	}{{day, "d"}, {time.Hour, "h"}, {time.Minute, "m"}} {
		if d%unit.length == 0 {
			return strconv.FormatInt(int64(d/unit.length), 10) + unit.letter
		}
	}
	return d.String()
}
